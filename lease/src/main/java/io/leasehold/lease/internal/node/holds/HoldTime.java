package io.leasehold.lease.internal.node.holds;

import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.names.LockCells;
import io.leasehold.lease.internal.resident.GrantedTerms;
import java.util.function.LongSupplier;

/// Keeps the time of a node's holds: their terms, the node's pauses, and its grace after a restart. Not thread-safe.
final class HoldTime {
    /// The node looks at the clock far more often while it has claims.
    private static final long ABSENCE_NANOS = 500_000_000;

    private final LongSupplier clock;
    private final LongSupplier systemClock;
    private final GrantedTerms terms;
    private final int termMillisMax;
    private final long graceEndNanos;
    private boolean isInGrace;
    private int recordedMillis;
    private long lookedNanos;
    private long lookedSystemNanos;
    private long awayNanos;

    HoldTime(NodeOptions options, LongSupplier systemClock, GrantedTerms terms) {
        this.systemClock = systemClock;
        lookedSystemNanos = systemClock.getAsLong();
        clock = options.clock();
        this.terms = terms;
        termMillisMax = Math.clamp(options.maxTerm().toMillis(), LockCells.USUAL_TERM_MILLIS, Integer.MAX_VALUE);
        lookedNanos = clock.getAsLong();
        graceEndNanos = lookedNanos + terms.graceNanos();
        isInGrace = terms.graceNanos() > 0;
    }

    long nanos() {
        return clock.getAsLong();
    }

    /// What clients said while the node was away may still be on its way to it, so silence counts only while the node listens.
    long listenedNanos() {
        long nowNanos = nanos();
        // They are one clock, but in tests.
        long systemNanos = clock.equals(systemClock) ? nowNanos : systemClock.getAsLong();
        long gapNanos = Math.min(nowNanos - lookedNanos, systemNanos - lookedSystemNanos);
        awayNanos += gapNanos > ABSENCE_NANOS ? gapNanos : 0;
        lookedNanos = nowNanos;
        lookedSystemNanos = systemNanos;
        return nowNanos - awayNanos;
    }

    /// Whether a holder of the node's last run may still count on its lock.
    boolean isInGrace() {
        isInGrace = isInGrace && graceEndNanos - nanos() > 0;
        return isInGrace;
    }

    int approve(int termMillis) {
        int granted = Math.min(termMillis, termMillisMax);
        record(granted);
        return granted;
    }

    void record(int termMillis) {
        if (termMillis > recordedMillis) {
            recordedMillis = termMillis;
            terms.record(termMillis);
        }
    }
}
