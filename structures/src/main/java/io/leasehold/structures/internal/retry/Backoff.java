package io.leasehold.structures.internal.retry;

import java.util.random.RandomGenerator;

/// How long to wait for others: not at all at first, then a random time around an exponentially growing one, up to [#NANOS_MAX].
/// For one thread.
public final class Backoff {
    /// Looks that follow one another at once: what comes within a few round trips is seen without the latency of parking.
    static final int EAGER = 8;
    static final long NANOS_MIN = 10_000;
    /// Bounds how late a waiter sees what it waits for.
    static final long NANOS_MAX = 1_000_000;

    private static final int SPIN_PAUSES = 5;

    private final Pacing pacing;
    private int rounds;

    public Backoff(Pacing pacing) {
        this.pacing = pacing;
    }

    /// Returns a random wait in the upper half of a bound that starts at `firstNanos` and doubles up to `limitNanos`.
    static long nanos(RandomGenerator random, int doublings, long firstNanos, long limitNanos) {
        long bound = Math.min(limitNanos, firstNanos << Math.min(doublings, 20));
        return bound / 2 + random.nextLong(bound / 2 + 1);
    }

    /// Whether the pauses so far add up to about half a millisecond, after which waiting at the node costs less than polling.
    public boolean hasSpun() {
        return rounds >= EAGER + SPIN_PAUSES;
    }

    /// Waits, but not much longer than `atMostNanos`.
    public void pause(long atMostNanos) {
        rounds++;
        if (rounds <= EAGER) {
            Thread.onSpinWait();
        } else {
            pacing.pause(Math.min(nanos(pacing.random(), rounds - EAGER, NANOS_MIN, NANOS_MAX), Math.max(atMostNanos, 1)));
        }
    }
}
