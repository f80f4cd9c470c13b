package io.leasehold.structures.internal.node.cache;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Policy.CacheEntry;
import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.structures.internal.format.map.MapTraits;
import io.leasehold.structures.internal.memory.Memory;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/// Chooses the entries that a cache evicts, by Caffeine's W-TinyLFU. It knows them by the hashes of their keys. Not thread-safe.
final class Eviction {
    /// What an entry takes of the Java heap, and what a place for one takes in Caffeine's table and sketch, which never shrink.
    private static final int ENTRY_BYTES = 168;
    private static final int PLACE_BYTES = 24;
    /// The table is rebuilt when it is large, and fewer than one in so many of its places are in use.
    private static final int SPARSE_PART = 8;
    private static final int SPARSE_PLACES_MIN = 1024;

    /// A lower bound is reached in steps of so many entries, since the cache serves nobody meanwhile.
    private static final int SHRINK_STEP = 1024;
    /// A long entry is evicted only when it has been the coldest against shorter ones of this part of its length.
    private static final int RIVALS_PART = 16;

    private MapTraits traits;
    private final Charge charge;
    private final Deque<Long> victims = new ArrayDeque<>();
    private Cache<Long, Tracked> entries;
    private long bytes;
    private long count;
    private long places;
    /// Caffeine's bound, which is below the cache's own while the node is full.
    private long maximum;
    /// The change in bytes that has not been added to the charge yet. An entry that replaces another thus costs no update.
    private long unchargedBytes;

    /// An entry that the cache keeps.
    static final class Tracked {
        final int bytes;
        final long writtenNanos;
        /// When it expires however often it is read; 0 for never.
        long deadline;
        /// When it expires unless it is read. After a change of the settings, its block may name a later time.
        long expiry;
        boolean wasRead;
        /// How many bytes of shorter entries may still be evicted in its place.
        private int graceBytes;
        /// Whether it is evicted when its timer fires.
        boolean isDoomed;

        Tracked(int blockBytes, long writtenNanos, long deadline, long expiry) {
            this.writtenNanos = writtenNanos;
            bytes = (int) Memory.align(blockBytes);
            graceBytes = bytes / RIVALS_PART;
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
        maximum = Math.max(bound(), weight());
        Caffeine<Long, Tracked> builder = Caffeine.newBuilder().executor(Runnable::run).<Long, Tracked>evictionListener(
                (hash, entry, _) -> choose(Objects.requireNonNull(hash), Objects.requireNonNull(entry)));
        return traits.maximumSize() > 0 ? builder.maximumSize(maximum).build()
                : builder.maximumWeight(maximum).<Long, Tracked>weigher((_, entry) -> entry.bytes).build();
    }

    /// Takes another bound, which [#shrink] then has to reach.
    void resize(MapTraits next) {
        boolean hasOtherUnit = (next.maximumSize() > 0) != (traits.maximumSize() > 0);
        traits = next;
        if (hasOtherUnit) {
            rebuild();
        } else {
            setMaximum(Math.max(bound(), weight()));
        }
    }

    /// Makes some entries victims if the cache is above its bound, and returns whether it still is.
    boolean shrink() {
        if (maximum > bound()) {
            setMaximum(Math.max(bound(), weight() - Math.ceilDiv(weight(), Math.max(1, count)) * SHRINK_STEP));
            settle();
        }
        return maximum > bound();
    }

    private void setMaximum(long weight) {
        maximum = weight;
        entries.policy().eviction().orElseThrow().setMaximum(weight);
    }

    private void rebuild() {
        Map<Long, Tracked> kept = entries.policy().eviction().orElseThrow().coldest(Integer.MAX_VALUE);
        entries = newCache();
        entries.putAll(kept);
    }

    void forEach(BiConsumer<Long, Tracked> action) {
        entries.asMap().forEach(action);
    }

    private long bound() {
        return traits.maximumSize() > 0 ? traits.maximumSize() : traits.maximumBytes();
    }

    private long weight() {
        return traits.maximumSize() > 0 ? count : bytes;
    }

    /// Caffeine counts no uses until it is half full, and takes the newest entries for the coldest then.
    private void fitMaximum() {
        setMaximum(Math.min(Math.max(bound(), weight()), weight() + weight() / 2 + 1));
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
        boolean _ = shrink();
        // Evicts up to two entries for each new one, so that the cache returns to within its share of the Java heap.
        for (int i = 0; i < 2 && charge.mustShrink(); i++) {
            chooseColdest();
        }
        victims.remove(hash);
        bytes += entry.bytes;
        count++;
        unchargedBytes += ENTRY_BYTES;
        if (weight() > maximum && maximum < bound()) {
            setMaximum(Math.min(bound(), weight() + weight() / 2 + 1));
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
            rebuild();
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
    ///
    /// Caffeine compares a new entry with only the oldest one, which stays the oldest if it wins. One short entry that was once popular, or
    /// shares the counters of a popular one, would thus evict each long entry that comes, while any number of cold ones wait behind it.
    void chooseColdest() {
        if (weight() < maximum / 2) {
            fitMaximum();
        }
        List<CacheEntry<Long, Tracked>> coldest = entries.policy().eviction().orElseThrow().coldest(order -> order.limit(2).toList());
        if (!coldest.isEmpty()) {
            Tracked first = coldest.getFirst().getValue();
            int rivalBytes = coldest.getLast().getValue().bytes;
            boolean isSpared = rivalBytes <= first.graceBytes;
            first.graceBytes -= isSpared ? rivalBytes : 0;
            CacheEntry<Long, Tracked> victim = isSpared ? coldest.getLast() : coldest.getFirst();
            entries.invalidate(victim.getKey());
            choose(victim.getKey(), victim.getValue());
        }
        settle();
    }

    long size() {
        return entries.estimatedSize();
    }

    long bytes() {
        return bytes;
    }
}
