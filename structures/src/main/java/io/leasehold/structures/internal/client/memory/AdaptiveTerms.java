package io.leasehold.structures.internal.client.memory;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Chooses lease terms that double while operations are too slow for them, as on an overloaded machine, and then return step by step.
/// Without that, each attempt would lose its leases before it ends. Thread-safe.
final class AdaptiveTerms implements Supplier<LeaseTerms> {
    private static final int DOUBLINGS_MAX = 4;
    private static final long HALVING_NANOS = TimeUnit.SECONDS.toNanos(30);

    private final List<LeaseTerms> steps;
    private final LongSupplier clock;
    private volatile int doublings;
    private volatile long changedNanos;

    AdaptiveTerms(LeaseTerms usual, Duration maxTerm, LongSupplier clock) {
        this.clock = clock;
        steps = Stream.iterate(usual, LeaseTerms::doubled).limit(DOUBLINGS_MAX + 1).map(step -> step.within(maxTerm)).toList();
    }

    @Override
    public LeaseTerms get() {
        if (doublings > 0 && clock.getAsLong() - changedNanos > HALVING_NANOS) {
            change(-1, HALVING_NANOS);
        }
        return steps.get(doublings);
    }

    /// Notes that leases have ended under two attempts in a row. A single pause of the process explains only one.
    void noteTooShort() {
        // All threads meet the same slow moment.
        change(1, doublings == 0 ? 0 : get().term().toNanos());
    }

    private synchronized void change(int step, long afterNanos) {
        long nowNanos = clock.getAsLong();
        if (afterNanos == 0 ? doublings == 0 : nowNanos - changedNanos >= afterNanos) {
            doublings = Math.clamp((long) doublings + step, 0, DOUBLINGS_MAX);
            changedNanos = nowNanos;
        }
    }
}
