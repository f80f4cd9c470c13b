package io.leasehold.structures.internal.node.cache;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.ledger.Budget;
import io.leasehold.lease.internal.ledger.Ledger;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.structures.internal.format.map.MapTraits;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/// What a cache evicts on a full node, where it is below its own bound.
final class EvictionTest {
    private static final int SHORT_BYTES = 512;
    private static final int LONG_BYTES = 64 * SHORT_BYTES;
    private static final int COUNT = 8000;
    private static final int USES = 10;
    private static final int MANY = 500;
    private static final long NEWCOMER = 2 * COUNT;

    private final Eviction eviction = new Eviction(new MapTraits(true, 0, 3L * COUNT * SHORT_BYTES / 2, 0, 0, 0),
            new Ledger(new Budget(1L << 40, Runnable::run, () -> 0)).payer("").evictable(Purpose.CACHES, "cache", _ -> { }));

    private void put(long hash, int bytes, int uses) {
        eviction.put(hash, new Eviction.Tracked(bytes, 0, 0, 0));
        for (int i = 0; i < uses; i++) {
            Eviction.Tracked _ = eviction.use(hash);
        }
    }

    /// Leaves short entries, of which the oldest `popular` were used when they were new, and then a long one that is new.
    private void fill(int popular) {
        // Caffeine counts uses only once it is half full.
        LongStream.range(COUNT, 2 * COUNT).forEach(hash -> put(hash, SHORT_BYTES, 0));
        LongStream.range(0, COUNT).forEach(hash -> {
            eviction.remove(COUNT + hash);
            put(hash, SHORT_BYTES, hash < popular ? USES : 0);
        });
        put(NEWCOMER, LONG_BYTES, 2);
    }

    private void evict(int bytes) {
        for (long goal = eviction.bytes() - bytes; eviction.bytes() > goal;) {
            eviction.chooseColdest();
        }
    }

    @Test
    void oneShortEntryThatWasPopularDoesNotEvictALongOne_whileColdOnesAreLeft() {
        fill(1);
        evict(4 * LONG_BYTES);
        assertThat(eviction.victims()).doesNotContain(NEWCOMER);
    }

    @Test
    void aLongEntryThatIsColderThanAllCostsThemLittle() {
        fill(MANY);
        evict(4 * LONG_BYTES);
        assertThat(eviction.victims()).contains(NEWCOMER);
        assertThat(eviction.victims().stream().takeWhile(hash -> hash != NEWCOMER).filter(hash -> hash < MANY))
                .hasSizeLessThanOrEqualTo(LONG_BYTES / SHORT_BYTES / 16);
    }
}
