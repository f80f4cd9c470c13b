package io.leasehold.jcache;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.cache.management.CacheStatisticsMXBean;
import org.jspecify.annotations.Nullable;

/// What this process has done with a cache while its statistics were enabled. Only the nodes know of evictions. Thread-safe.
final class Statistics implements CacheStatisticsMXBean {
    final Meter gets = new Meter();
    final Meter puts = new Meter();
    final Meter removals = new Meter();
    volatile boolean isEnabled;

    private final LongAdder hits = new LongAdder();
    private final LongAdder misses = new LongAdder();
    private final LongSupplier clock;
    private final LongSupplier evictions;
    private volatile long clearedEvictions;

    final class Meter {
        private final LongAdder count = new LongAdder();
        private final LongAdder nanos = new LongAdder();

        void add(long operations) {
            if (isEnabled) {
                count.add(operations);
            }
        }

        <R extends @Nullable Object> R timing(Supplier<R> operation) {
            if (!isEnabled) {
                return operation.get();
            }
            long start = clock.getAsLong();
            R result = operation.get();
            nanos.add(clock.getAsLong() - start);
            return result;
        }

        /// Runs a part of what [#timing] runs, whose time does not count.
        <R> R leavingOut(Supplier<R> part) {
            long start = clock.getAsLong();
            R result = part.get();
            nanos.add(isEnabled ? start - clock.getAsLong() : 0);
            return result;
        }

        private float averageMicros() {
            return ratio(Math.max(0, nanos.sum()), count.sum()) / 1000;
        }
    }

    Statistics(LongSupplier clock, LongSupplier evictions) {
        this.clock = clock;
        this.evictions = evictions;
    }

    void noteRead(boolean isHit) {
        if (isEnabled) {
            gets.add(1);
            (isHit ? hits : misses).increment();
        }
    }

    private static float ratio(long part, long whole) {
        return whole == 0 ? 0 : (float) part / whole;
    }

    @Override
    public void clear() {
        Stream.of(hits, misses, gets.count, gets.nanos, puts.count, puts.nanos, removals.count, removals.nanos).forEach(LongAdder::reset);
        clearedEvictions = evictions.getAsLong();
    }

    @Override
    public long getCacheHits() {
        return hits.sum();
    }

    @Override
    public float getCacheHitPercentage() {
        return 100 * ratio(getCacheHits(), getCacheGets());
    }

    @Override
    public long getCacheMisses() {
        return misses.sum();
    }

    @Override
    public float getCacheMissPercentage() {
        return 100 * ratio(getCacheMisses(), getCacheGets());
    }

    @Override
    public long getCacheGets() {
        return gets.count.sum();
    }

    @Override
    public long getCachePuts() {
        return puts.count.sum();
    }

    @Override
    public long getCacheRemovals() {
        return removals.count.sum();
    }

    @Override
    public long getCacheEvictions() {
        return Math.max(0, evictions.getAsLong() - clearedEvictions);
    }

    @Override
    public float getAverageGetTime() {
        return gets.averageMicros();
    }

    @Override
    public float getAveragePutTime() {
        return puts.averageMicros();
    }

    @Override
    public float getAverageRemoveTime() {
        return removals.averageMicros();
    }
}
