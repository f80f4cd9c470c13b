package io.leasehold.structures.internal.retry;

import java.time.Duration;
import java.util.function.LongSupplier;

/// Tells a fail-over of one handle's group from an outage, across its timed calls. Thread-safe.
///
/// A group of several replicas may be electing a leader until calls have waited in vain for the handle's timeout. The time between calls
/// does not count, since the group may have had a leader then.
public final class FailOver {
    private final LongSupplier clock;
    private final long timeoutNanos;
    private volatile boolean isPossible;
    // Guarded by this.
    private boolean isSearching;
    private long leaderlessNanos;
    /// Up to when `leaderlessNanos` is complete.
    private long countedNanos;

    public FailOver(LongSupplier clock, Duration timeout) {
        this.clock = clock;
        timeoutNanos = Durations.nanos(timeout);
    }

    LongSupplier clock() {
        return clock;
    }

    /// Whether the group has several replicas.
    boolean isPossible() {
        return isPossible;
    }

    synchronized void noteSearch(int replicas) {
        isPossible = replicas > 1;
        if (!isSearching) {
            isSearching = true;
            countedNanos = clock.getAsLong();
        }
    }

    synchronized void noteLeader() {
        isSearching = false;
        leaderlessNanos = 0;
        countedNanos = clock.getAsLong();
    }

    /// Counts a call that has waited in vain until now, and returns whether a fail-over may still be the reason.
    synchronized boolean mayExplain(long startNanos) {
        long nowNanos = clock.getAsLong();
        leaderlessNanos += Math.min(nowNanos - startNanos, nowNanos - countedNanos);
        countedNanos = nowNanos;
        return isPossible && leaderlessNanos < timeoutNanos;
    }
}
