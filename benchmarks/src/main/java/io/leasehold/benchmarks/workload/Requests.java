package io.leasehold.benchmarks.workload;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Reads and writes of a map that are on the way together; no two writes of one key. For one thread at a time.
public final class Requests {
    private final List<byte[]> reads = new ArrayList<>();
    private final List<byte @Nullable []> found = new ArrayList<>();
    private final List<byte[]> writes = new ArrayList<>();
    private final List<byte[]> values = new ArrayList<>();

    public void clear() {
        reads.clear();
        found.clear();
        writes.clear();
        values.clear();
    }

    public void addRead(byte[] key) {
        reads.add(key);
        found.add(null);
    }

    public void addWrite(byte[] key, byte[] value) {
        writes.add(key);
        values.add(value);
    }

    /// The keys to read.
    public List<byte[]> reads() {
        return reads;
    }

    /// The keys to write.
    public List<byte[]> writes() {
        return writes;
    }

    /// The value to write for the key at `position` of [#writes()].
    public byte[] value(int position) {
        return values.get(position);
    }

    /// Says what the key at `position` of [#reads()] has.
    public void answer(int position, byte @Nullable [] value) {
        found.set(position, value);
    }

    public byte @Nullable [] found(int position) {
        return found.get(position);
    }
}
