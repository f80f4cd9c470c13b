package io.leasehold.structures.internal.protocol.map;

import io.leasehold.lease.internal.resident.GrowingBuffer;
import java.nio.ByteBuffer;

/// Holds the statistics of a cache, or of one partition. `CacheStats` explains the components.
public record Counts(long size, long bytes, long hits, long misses, long loads, long evictions, long expirations) {
    public Counts plus(Counts other) {
        return new Counts(size + other.size, bytes + other.bytes, hits + other.hits, misses + other.misses, loads + other.loads,
                evictions + other.evictions, expirations + other.expirations);
    }

    public static Counts read(ByteBuffer from) {
        return new Counts(from.getLong(), from.getLong(), from.getLong(), from.getLong(), from.getLong(), from.getLong(), from.getLong());
    }

    public void write(GrowingBuffer into) {
        for (long count : new long[] {size, bytes, hits, misses, loads, evictions, expirations}) {
            into.room(Long.BYTES).putLong(count);
        }
    }
}
