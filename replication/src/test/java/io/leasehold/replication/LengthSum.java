package io.leasehold.replication;

import io.leasehold.structures.Codec;
import io.leasehold.structures.ObjectType;
import java.io.DataInput;
import java.io.IOException;
import java.util.concurrent.atomic.AtomicLong;

/// Adds up the lengths of its operations, so that its log is long and its state short.
public final class LengthSum implements ObjectType<AtomicLong, byte[], Long> {
    /// For the service loader.
    public LengthSum() {
    }

    @Override
    public String name() {
        return "length-sum/1";
    }

    @Override
    public Codec<byte[]> operations() {
        return Codec.BYTES;
    }

    @Override
    public Codec<Long> results() {
        return Codec.LONG;
    }

    @Override
    public AtomicLong create() {
        return new AtomicLong();
    }

    @Override
    public Long apply(AtomicLong state, byte[] operation) {
        return state.addAndGet(operation.length);
    }

    @Override
    public long sizeBytes(AtomicLong state) {
        return Long.BYTES;
    }

    @Override
    public Snapshot snapshot(AtomicLong state) {
        long total = state.get();
        return out -> out.writeLong(total);
    }

    @Override
    public AtomicLong restore(DataInput in) throws IOException {
        return new AtomicLong(in.readLong());
    }
}
