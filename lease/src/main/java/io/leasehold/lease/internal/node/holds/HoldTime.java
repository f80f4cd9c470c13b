package io.leasehold.lease.internal.node.holds;

import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.names.LockCells;
import io.leasehold.lease.internal.resident.GrantedTerms;
import java.util.function.LongSupplier;

/// Keeps the time of a node's holds: their terms, the node's pauses, and its grace after a restart. Not thread-safe.
final class HoldTime {
    /// The longest that a silent client counts on its lease of a cell.
    static final int LEASED_TERM_MILLIS = 6000;
    /// Each record waits for the disk, so records grow by this factor.
    private static final int RECORD_GROWTH = 4;
    /// A shared term delays each later succession, so it is rounded less.
    private static final int SHARED_STEP_MILLIS = 1000;
    /// The node looks at the clock far more often while it has claims.
    private static final long ABSENCE_NANOS = 500_000_000;
    /// For so long after a discard, a client may still renew at the discarded node: one renewal finds it out, and the next heeds that.
    private static final int LATE_MILLIS = 1000;
    /// Each successor waits this term out, without having been told of it.
    private static final int UNSHARED_TERM_MILLIS = LockCells.ASSUMED_TERM_MILLIS - LATE_MILLIS;
    private static final System.Logger LOG = System.getLogger(HoldTime.class.getName());

    private final LongSupplier clock;
    private final LongSupplier systemClock;
    private final GrantedTerms terms;
    private final int termMillisMax;
    private final long graceEndNanos;
    private boolean isInGrace;
    private boolean isInSuccession;
    private long successionStartNanos;
    private boolean hasWarned;
    private int recordedMillis;
    private boolean hasRecordedOwn;
    /// Such a record includes the last run's term, which would pass from run to run unless another followed.
    private boolean hasRecordedInGrace;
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

    void beginSuccession() {
        isInSuccession = true;
        successionStartNanos = nanos();
        recordSuccession();
    }

    private int successionMillis() {
        return knownTermMillis() + LATE_MILLIS;
    }

    private int knownTermMillis() {
        return Math.max(UNSHARED_TERM_MILLIS, terms.sharedMillis());
    }

    /// A restart must not cut the wait short.
    private void recordSuccession() {
        recordedMillis = Math.max(recordedMillis, successionMillis());
        writeRecord();
    }

    private void writeRecord() {
        hasRecordedInGrace = isInGrace();
        terms.record(recordedMillis, hasRecordedOwn);
    }

    /// Takes note of a term that the lock node may grant, and returns the longest of those.
    int share(int termMillis) {
        int bounded = Math.min(termMillis, termMillisMax);
        if (bounded > knownTermMillis()) {
            terms.share(Math.min(Math.ceilDiv(bounded, SHARED_STEP_MILLIS) * SHARED_STEP_MILLIS, termMillisMax));
            if (isInSuccession()) {
                recordSuccession();
            }
        }
        return knownTermMillis();
    }

    /// Whether a holder may still count on a lock of the cluster that a discarded node has granted.
    boolean isInSuccession() {
        isInSuccession = isInSuccession && nanos() - successionStartNanos < successionMillis() * 1_000_000L * 11 / 9;
        return isInSuccession;
    }

    int approve(int termMillis, boolean isOwn) {
        int granted = Math.min(termMillis, terms.remembers() ? termMillisMax : LockCells.USUAL_TERM_MILLIS);
        record(granted, isOwn);
        // That record may have failed.
        granted = terms.remembers() ? granted : Math.min(granted, LockCells.USUAL_TERM_MILLIS);
        if (granted < termMillis && !hasWarned) {
            hasWarned = true;
            LOG.log(System.Logger.Level.WARNING, "a client asks to hold locks for " + termMillis + " ms, and gets " + granted + " ms, "
                    + (terms.remembers() ? "which is the node's --max-term"
                    : "since the node has no lasting --state-dir from which its next run would learn to wait longer"));
        }
        return granted;
    }

    void record(int termMillis, boolean isOwn) {
        if (termMillis > recordedMillis || (isOwn && !hasRecordedOwn) || (hasRecordedInGrace && !isInGrace())) {
            recordedMillis = Math.max(recordedMillis, roundUp(termMillis));
            hasRecordedOwn |= isOwn;
            writeRecord();
        }
    }

    private int roundUp(int termMillis) {
        if (termMillis <= LockCells.USUAL_TERM_MILLIS) {
            return LockCells.USUAL_TERM_MILLIS;
        }
        long rounded = LEASED_TERM_MILLIS;
        while (rounded < termMillis) {
            rounded *= RECORD_GROWTH;
        }
        return (int) Math.min(rounded, Math.max(termMillis, termMillisMax));
    }
}
