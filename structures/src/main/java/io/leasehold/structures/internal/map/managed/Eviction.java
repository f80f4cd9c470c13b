package io.leasehold.structures.internal.map.managed;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.leasehold.structures.internal.handle.JavaHeapShare;
import io.leasehold.structures.internal.map.layout.MapTraits;
import io.leasehold.structures.internal.memory.Memory;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Chooses the entries that a cache evicts, by Caffeine's W-TinyLFU. It knows them by the hashes of their keys. Not thread-safe.
final class Eviction {
    /// What an entry takes of the Java heap, with its part of Caffeine's table and sketch.
    private static final int HEAP_BYTES_EACH = 176;

    private final JavaHeapShare share = new JavaHeapShare();
    private final Deque<Long> victims = new ArrayDeque<>();
    private final Cache<Long, Tracked> entries;
    private long bytes;

    /// An entry that the cache keeps.
    static final class Tracked {
        final int bytes;
        /// When it expires however often it is read; 0 for never.
        final long deadline;
        /// When its block says that it expires.
        long expiry;

        Tracked(int blockBytes, long deadline, long expiry) {
            bytes = (int) Memory.align(blockBytes);
            this.deadline = deadline;
            this.expiry = expiry;
        }
    }

    Eviction(MapTraits traits) {
        Caffeine<Long, Tracked> builder = Caffeine.newBuilder().executor(Runnable::run).<Long, Tracked>evictionListener(
                (hash, entry, _) -> choose(Objects.requireNonNull(hash), Objects.requireNonNull(entry)));
        entries = traits.maximumSize() > 0 ? builder.maximumSize(traits.maximumSize()).build()
                : builder.maximumWeight(traits.maximumBytes()).<Long, Tracked>weigher((_, entry) -> entry.bytes).build();
    }

    private void choose(Long hash, Tracked entry) {
        victims.add(hash);
        subtract(entry);
    }

    private void subtract(@Nullable Tracked entry) {
        if (entry != null) {
            bytes -= entry.bytes;
            share.add(-HEAP_BYTES_EACH);
        }
    }

    /// The entries that it has let go of, and that the caller has yet to remove from the map.
    Deque<Long> victims() {
        return victims;
    }

    /// Counts a use of an entry, and returns that.
    @Nullable Tracked use(long hash) {
        return entries.getIfPresent(hash);
    }

    @Nullable Tracked peek(long hash) {
        return entries.policy().getIfPresentQuietly(hash);
    }

    void put(long hash, Tracked entry) {
        // Two for one, so that a cache which has too much of the Java heap makes way for others.
        for (int i = 0; i < 2 && share.isExceeded(); i++) {
            chooseColdest();
        }
        victims.remove(hash);
        bytes += entry.bytes;
        share.add(HEAP_BYTES_EACH);
        subtract(entries.asMap().put(hash, entry));
    }

    void remove(long hash) {
        subtract(entries.asMap().remove(hash));
    }

    /// Makes one more entry a victim, if there is one.
    void chooseColdest() {
        entries.policy().eviction().orElseThrow().coldest(1).forEach((hash, entry) -> {
            entries.invalidate(hash);
            choose(hash, entry);
        });
    }

    long size() {
        return entries.estimatedSize();
    }

    long bytes() {
        return bytes;
    }

    void close() {
        share.close();
    }
}
