package io.leasehold.structures.internal.format.map;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import io.leasehold.structures.internal.memory.LittleEndian;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Says what a map is created with beyond its codecs and shape. A cache, and a map with events, is *managed*: only its node writes it.
///
/// The first five components are the words from byte 208 of a root in format 5 or 6. A bound or a time of 0 stands for none.
///
/// @param revision the word at byte 48, which counts the changes of a cache's settings. Of two copies, the higher one holds.
public record MapTraits(boolean isManaged, long maximumSize, long maximumBytes, long afterWriteNanos, long afterAccessNanos,
        long revision) {
    public static final MapTraits PLAIN = new MapTraits(false, 0, 0, 0, 0, 0);
    public static final MapTraits EVENTS = new MapTraits(true, 0, 0, 0, 0, 0);
    /// The longest key and value of a managed map together. The node has to buffer them.
    public static final int ENTRY_BYTES_MAX = 1 << 20;

    private static final int OFFSET = 208;
    private static final int REVISION_OFFSET = 48;
    private static final int WORDS = 5;
    /// A partition evicts by itself, so a smaller one would choose its victims among too few.
    private static final long PARTITION_ENTRIES_MIN = 1000;
    private static final long PARTITION_BYTES_MIN = 4 << 20;

    public static MapTraits read(MemorySegment header) {
        long format = header.get(LittleEndian.LONG, 0);
        // A cache whose root is damaged must still be recognised, so that it can be destroyed.
        long[] words = new long[WORDS];
        for (int i = 0; i < WORDS; i++) {
            words[i] = Math.max(0, header.get(LittleEndian.LONG, OFFSET + (long) i * Long.BYTES));
        }
        return (format == MapRoot.PARTITIONED_MAGIC || format == MapRoot.MANAGED_MAGIC) && words[0] != 0
                ? new MapTraits(true, words[1], words[2], words[3], words[4], header.get(LittleEndian.LONG, REVISION_OFFSET)) : PLAIN;
    }

    public void write(MemorySegment header) {
        forEachWord((offset, word) -> header.set(LittleEndian.LONG, offset, word));
    }

    /// Passes on the offsets and the words in an order in which a concurrent reader never finds a cache without a bound.
    public void forEachWord(BiConsumer<Integer, Long> write) {
        long[] words = {isManaged ? 1 : 0, maximumSize, maximumBytes, afterWriteNanos, afterAccessNanos};
        for (boolean isZero : new boolean[] {false, true}) {
            for (int i = 0; i < WORDS; i++) {
                if ((words[i] == 0) == isZero) {
                    write.accept(OFFSET + i * Long.BYTES, words[i]);
                }
            }
        }
        write.accept(REVISION_OFFSET, revision);
    }

    public boolean isCache() {
        return maximumSize > 0 || maximumBytes > 0;
    }

    public boolean expires() {
        return afterWriteNanos > 0 || afterAccessNanos > 0;
    }

    public long partitionsMax() {
        return isCache() ? Math.max(1, maximumSize / PARTITION_ENTRIES_MIN + maximumBytes / PARTITION_BYTES_MIN) : Long.MAX_VALUE;
    }

    /// The traits of each of so many partitions.
    public MapTraits dividedBy(int partitions) {
        return new MapTraits(isManaged, partOf(maximumSize, partitions), partOf(maximumBytes, partitions), afterWriteNanos,
                afterAccessNanos, revision);
    }

    private static long partOf(long bound, int partitions) {
        return bound == 0 ? 0 : Math.max(1, bound / partitions);
    }

    public MapTraits orLater(MapTraits other) {
        return other.revision > revision ? other : this;
    }

    /// Those that are set, by their names in a dump.
    public Map<String, Long> options() {
        return Maps.filterValues(ImmutableMap.of("events", isManaged && !isCache() ? 1L : 0L, "maximumSize", maximumSize,
                "maximumBytes", maximumBytes, "expireAfterWriteNanos", afterWriteNanos, "expireAfterAccessNanos", afterAccessNanos),
                value -> value != 0);
    }

    // The generated methods would take 15 ms to link, when a client opens its first map.
    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof MapTraits that && isManaged == that.isManaged && maximumSize == that.maximumSize
                && maximumBytes == that.maximumBytes && afterWriteNanos == that.afterWriteNanos
                && afterAccessNanos == that.afterAccessNanos && revision == that.revision;
    }

    @Override
    public int hashCode() {
        return Objects.hash(isManaged, maximumSize, maximumBytes, afterWriteNanos, afterAccessNanos, revision);
    }

    /// The calls of a builder that give these traits.
    @Override
    public String toString() {
        return !isCache() ? (isManaged ? "events()" : "no events")
                : (maximumSize > 0 ? "maximumSize(" + maximumSize : "maximumBytes(" + maximumBytes) + ")"
                        + (afterWriteNanos > 0 ? ".expireAfterWrite(" + Duration.ofNanos(afterWriteNanos) + ")" : "")
                        + (afterAccessNanos > 0 ? ".expireAfterAccess(" + Duration.ofNanos(afterAccessNanos) + ")" : "");
    }
}
