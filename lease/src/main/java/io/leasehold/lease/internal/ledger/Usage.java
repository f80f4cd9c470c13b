package io.leasehold.lease.internal.ledger;

import java.util.Collection;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.ToDoubleFunction;
import java.util.function.ToLongFunction;

/// How much something has lately been used, which decides its share of a full node. One thread at a time notes uses, and any may read.
public final class Usage {
    private static final double HALF_LIFE_NANOS = 10e9;
    /// Only so many uses together are worth a reading of the clock.
    private static final int BATCH = 16;
    /// This part is shared equally, so that a cache which is seldom used keeps something.
    private static final double EQUAL_PART = 0.2;

    private final LongSupplier clock;
    private int unbooked;
    private volatile Booked booked;

    private record Booked(double uses, long nanos) {
    }

    public Usage(LongSupplier clock) {
        this.clock = clock;
        booked = new Booked(0, clock.getAsLong());
    }

    public void note() {
        if (++unbooked == BATCH) {
            unbooked = 0;
            long nowNanos = clock.getAsLong();
            booked = new Booked(at(nowNanos) + BATCH, nowNanos);
        }
    }

    private double at(long nowNanos) {
        Booked last = booked;
        return last.uses * Math.pow(0.5, Math.max(0, nowNanos - last.nanos) / HALF_LIFE_NANOS);
    }

    /// The part of the memory that each of `all` deserves.
    public static <T> ToDoubleFunction<T> shares(Collection<T> all, Function<T, Usage> usage, long nowNanos) {
        double sum = BATCH + all.stream().mapToDouble(one -> usage.apply(one).at(nowNanos)).sum();
        return one -> EQUAL_PART / all.size() + (1 - EQUAL_PART) * usage.apply(one).at(nowNanos) / sum;
    }

    /// The one that has the most for its share; none if all are empty.
    public static <T> Optional<T> greediest(Collection<T> all, Function<T, Usage> usage, ToLongFunction<T> bytes, long nowNanos) {
        ToDoubleFunction<T> share = shares(all, usage, nowNanos);
        return all.stream().filter(one -> bytes.applyAsLong(one) > 0)
                .max(Comparator.comparingDouble(one -> bytes.applyAsLong(one) / share.applyAsDouble(one)));
    }
}
