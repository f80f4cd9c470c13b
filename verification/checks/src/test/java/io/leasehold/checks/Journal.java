package io.leasehold.checks;

import io.leasehold.structures.Codec;
import io.leasehold.structures.ObjectType;
import java.io.DataInput;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/// A user's object type: a list of lines. An operation appends its line unless that is empty, and returns all lines.
///
/// The recorded data directory holds such an object, so its names and its snapshot must stay as they are.
public final class Journal implements ObjectType<List<String>, String, List<String>> {
    /// For the service loader.
    public Journal() {
    }

    @Override
    public String name() {
        return "journal";
    }

    @Override
    public Codec<String> operations() {
        return Codec.UTF_8;
    }

    @Override
    public Codec<List<String>> results() {
        return Codec.listOf(Codec.UTF_8);
    }

    @Override
    public List<String> create() {
        return new ArrayList<>();
    }

    @Override
    public boolean isQuery(String line) {
        return line.isEmpty();
    }

    @Override
    public List<String> apply(List<String> lines, String line) {
        if (!isQuery(line)) {
            lines.add(line);
        }
        return List.copyOf(lines);
    }

    @Override
    public long sizeBytes(List<String> lines) {
        return 64L * lines.size();
    }

    @Override
    public Snapshot snapshot(List<String> lines) {
        String text = String.join("\n", lines);
        return out -> out.writeUTF(text);
    }

    @Override
    public List<String> restore(DataInput in) throws IOException {
        return new ArrayList<>(in.readUTF().lines().toList());
    }
}
