package io.leasehold.tools;

import com.google.common.base.Preconditions;
import io.leasehold.structures.Codec;
import io.leasehold.structures.ObjectType;
import java.io.DataInput;
import java.io.IOException;

/// An object type for tests. An operation appends its text, and returns the hash of all text.
public final class Tape implements ObjectType<StringBuilder, String, Integer> {
    /// For the service loader.
    public Tape() {
    }

    /// It is longer than the name of a map's codec may be.
    @Override
    public String name() {
        return "tape/".repeat(20);
    }

    @Override
    public Codec<String> operations() {
        return Codec.UTF_8;
    }

    @Override
    public Codec<Integer> results() {
        return Codec.INT;
    }

    @Override
    public StringBuilder create() {
        return new StringBuilder();
    }

    @Override
    public Integer apply(StringBuilder state, String text) {
        return state.append(text).toString().hashCode();
    }

    @Override
    public long sizeBytes(StringBuilder state) {
        return state.length();
    }

    @Override
    public Snapshot snapshot(StringBuilder state) {
        String text = state.toString();
        return out -> {
            out.writeBytes(text + "\n");
            Preconditions.checkState(!text.endsWith("tear"), "the tape is torn");
        };
    }

    @Override
    public StringBuilder restore(DataInput in) throws IOException {
        return new StringBuilder(in.readLine());
    }
}
