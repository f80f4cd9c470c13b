package io.leasehold.structures.internal.map.managed;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.structures.internal.map.layout.MapTraits;
import io.leasehold.structures.internal.memory.Memory;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Chooses the entries that a cache evicts, by Caffeine's W-TinyLFU. It knows them by the hashes of their keys. Not thread-safe.
final class Eviction {
    /// What an entry takes of the Java heap, and what a place for one takes in Caffeine's table and sketch, which never shrink.
    private static final int ENTRY_BYTES = 160;
    private static final int PLACE_BYTES = 24;
    /// It starts over when only this part of many places is in use.
    private static final int SPARSE_PART = 8;
    private static final int SPARSE_PLACES_MIN = 1024;

    private final MapTraits traits;
    private final Charge charge;
    private final Deque<Long> victims = new ArrayDeque<>();
    private Cache<Long, Tracked> entries;
    private long bytes;
    private long count;
    private long places;
    /// Caffeine's bound, which is below the cache's own while the node is full.
    private long maximum;
    /// What the charge has yet to be told. An entry that takes the place of another then costs no update.
    private long unchargedBytes;

    /// An entry that the cache keeps.
    static final class Tracked {
        final int bytes;
        /// When it expires however often it is read; 0 for never.
        final long deadline;
        /// When its block says that it expires.
        long expiry;
        boolean wasRead;

        Tracked(int blockBytes, long deadline, long expiry) {
            bytes = (int) Memory.align(blockBytes);
            this.deadline = deadline;
            this.expiry = expiry;
        }
    }

    Eviction(MapTraits traits, Charge charge) {
        this.traits = traits;
        this.charge = charge;
        entries = newCache();
    }

    private Cache<Long, Tracked> newCache() {
        maximum = bound();
        Caffeine<Long, Tracked> builder = Caffeine.newBuilder().executor(Runnable::run).<Long, Tracked>evictionListener(
                (hash, entry, _) -> choose(Objects.requireNonNull(hash), Objects.requireNonNull(entry)));
        return traits.maximumSize() > 0 ? builder.maximumSize(traits.maximumSize()).build()
                : builder.maximumWeight(traits.maximumBytes()).<Long, Tracked>weigher((_, entry) -> entry.bytes).build();
    }

    private long bound() {
        return traits.maximumSize() > 0 ? traits.maximumSize() : traits.maximumBytes();
    }

    private long weight() {
        return traits.maximumSize() > 0 ? count : bytes;
    }

    /// Caffeine counts no uses until it is half full, and takes the newest entries for the coldest then.
    private void fitMaximum() {
        maximum = Math.min(bound(), weight() + weight() / 2 + 1);
        entries.policy().eviction().orElseThrow().setMaximum(maximum);
    }

    private void choose(Long hash, Tracked entry) {
        victims.add(hash);
        subtract(entry);
    }

    private void subtract(@Nullable Tracked entry) {
        if (entry != null) {
            bytes -= entry.bytes;
            count--;
            unchargedBytes -= ENTRY_BYTES;
        }
    }

    /// The entries that it has let go of, and that the caller has yet to remove from the map.
    Deque<Long> victims() {
        return victims;
    }

    /// Counts a use of an entry, and returns that.
    @Nullable Tracked use(long hash) {
        Tracked entry = entries.getIfPresent(hash);
        if (entry != null) {
            entry.wasRead = true;
        }
        return entry;
    }

    @Nullable Tracked peek(long hash) {
        return entries.policy().getIfPresentQuietly(hash);
    }

    void put(long hash, Tracked entry) {
        // Two for one, so that it gets back within its room.
        for (int i = 0; i < 2 && charge.mustShrink(); i++) {
            chooseColdest();
        }
        victims.remove(hash);
        bytes += entry.bytes;
        count++;
        unchargedBytes += ENTRY_BYTES;
        if (weight() > maximum && maximum < bound()) {
            fitMaximum();
        }
        subtract(entries.asMap().put(hash, entry));
        if (count > places) {
            unchargedBytes += (count - places) * PLACE_BYTES;
            places = count;
        }
        settle();
    }

    private void settle() {
        if (places >= SPARSE_PLACES_MIN && count < places / SPARSE_PART) {
            Map<Long, Tracked> kept = entries.policy().eviction().orElseThrow().coldest(Integer.MAX_VALUE);
            entries = newCache();
            entries.putAll(kept);
            unchargedBytes -= (places - count) * PLACE_BYTES;
            places = count;
        }
        if (unchargedBytes != 0) {
            charge.add(unchargedBytes);
            unchargedBytes = 0;
        }
    }

    void remove(long hash) {
        subtract(entries.asMap().remove(hash));
        settle();
    }

    /// Makes one more entry a victim, if there is one.
    void chooseColdest() {
        if (weight() < maximum / 2) {
            fitMaximum();
        }
        entries.policy().eviction().orElseThrow().coldest(1).forEach((hash, entry) -> {
            entries.invalidate(hash);
            choose(hash, entry);
        });
        settle();
    }

    long size() {
        return entries.estimatedSize();
    }

    long bytes() {
        return bytes;
    }
}
