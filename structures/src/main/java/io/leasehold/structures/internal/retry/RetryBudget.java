package io.leasehold.structures.internal.retry;

import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.OutcomeUnknownException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Counts the retries of one operation, backs off between them, and fails the operation after its timeout. Not thread-safe.
public final class RetryBudget {
    /// So many restarts, and so many lost races, neither pause nor time out: a renewed lease costs one restart, and the first access to
    /// a chunk another.
    private static final int FREE_RETRIES = 4;
    private static final long RIVAL_PAUSE_NANOS_MIN = 2_000;
    private static final long RIVAL_PAUSE_NANOS_MAX = 512_000;

    private final RetryDeadline deadline;
    private int retries;
    private int lostRaces;

    public RetryBudget(RetryDeadline deadline) {
        this.deadline = deadline;
    }

    /// Backs off while another client finishes an insertion or a split. The caller counts the `pauses` so far, because the groups of a
    /// batch share one budget but back off separately.
    public static void pauseForRival(Pacing pacing, int pauses) {
        pacing.backOff(pauses, RIVAL_PAUSE_NANOS_MIN, RIVAL_PAUSE_NANOS_MAX);
    }

    /// Returns the failure to report when `obstacle` ends an operation. If the response to an earlier step was `lost`, the outcome stays
    /// unknown, although the obstacle itself had no effect.
    ///
    /// @param lost `null` if nothing is in doubt
    @SuppressWarnings("ReferenceEquality") // An exception must not suppress itself.
    public static RuntimeException unlessInDoubt(RuntimeException obstacle, @Nullable OutcomeUnknownException lost) {
        if (lost == null || lost == obstacle) {
            return obstacle;
        }
        lost.addSuppressed(obstacle);
        return lost;
    }

    /// Returns the time until the timeout, or zero after it.
    public Duration remaining() {
        return deadline.remaining();
    }

    /// Counts an immediate retry of `phase`.
    ///
    /// @throws LeaseConflictException after the timeout
    public void retry(String phase, @Nullable Throwable cause) {
        retries++;
        if (deadline.isOver()) {
            throw deadline.conflict("it has made " + retries + " retries, the last in phase " + phase, cause);
        }
    }

    /// Counts a retry that another client's progress caused, which needs no pause.
    ///
    /// @throws LeaseConflictException after the timeout
    public void lostRace() {
        if (++lostRaces > FREE_RETRIES && deadline.isOver()) {
            throw deadline.conflict("it has lost " + lostRaces + " races with other clients", null);
        }
    }

    /// Counts a restart after a lease has ended or a connection has broken, and backs off.
    ///
    /// @throws LeaseConflictException after the timeout
    /// @throws OutcomeUnknownException instead, if it is the cause
    public void restart(RuntimeException cause) {
        // An attempt that has waited for a lease in vain was not cheap.
        boolean isLate = cause.getCause() instanceof LeaseConflictException && deadline.isOver();
        if (++retries <= FREE_RETRIES && !isLate) {
            return;
        }
        if (deadline.isOver()) {
            if (cause instanceof OutcomeUnknownException) {
                throw cause;
            }
            Throwable deeper = cause.getCause();
            throw deadline.conflict("its leases end before it does, or its connection keeps breaking; " + retries + " restarts,"
                    + " last: " + cause.getMessage() + (deeper == null ? "" : ": " + deeper.getMessage()), cause);
        }
        deadline.pacing().backOff(retries - FREE_RETRIES, Backoff.NANOS_MIN, Backoff.NANOS_MAX);
    }
}
