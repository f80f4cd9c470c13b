package io.leasehold.structures.internal.memory;

import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.OutcomeUnknownException;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Counts the retries of one operation, backs off between them, and fails the operation after its timeout. Not thread-safe.
public final class RetryBudget {
    /// So many restarts, and so many lost races, neither pause nor time out: a renewed lease costs one restart, and the first access to
    /// a chunk another.
    private static final int FREE_RETRIES = 4;
    private static final long RIVAL_PAUSE_NANOS_MIN = 2_000;
    private static final long RIVAL_PAUSE_NANOS_MAX = 512_000;

    private final LongSupplier clock;
    private final String operation;
    private final long timeoutNanos;
    private final long startNanos;
    private int retries;
    private int lostRaces;

    /// Starts the timeout of `operation`, which failures name.
    public RetryBudget(LongSupplier clock, String operation, Duration timeout) {
        this(clock, operation, Durations.nanos(timeout));
    }

    /// Starts the timeout of `operation`, which failures name.
    public RetryBudget(LongSupplier clock, String operation, long timeoutNanos) {
        this.clock = clock;
        this.operation = operation;
        this.timeoutNanos = timeoutNanos;
        startNanos = clock.getAsLong();
    }

    /// Backs off while another client finishes an insertion or a split. The caller counts the `pauses` so far, because the groups of a
    /// batch share one budget but back off separately.
    public static void pauseForRival(Memory memory, int pauses) {
        memory.pause(Backoff.nanos(memory.random(), pauses, RIVAL_PAUSE_NANOS_MIN, RIVAL_PAUSE_NANOS_MAX));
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
        return Duration.ofNanos(Math.max(0, timeoutNanos - elapsedNanos()));
    }

    /// Counts an immediate retry of `phase`.
    ///
    /// @throws LeaseConflictException after the timeout
    public void retry(String phase, @Nullable Throwable cause) {
        retries++;
        if (isSpent()) {
            throw LeaseConflictException.of(operation + " did not end within " + Duration.ofNanos(timeoutNanos) + ": " + retries
                    + " retries in " + Duration.ofNanos(elapsedNanos()) + ", last in phase " + phase
                    + "; a longer timeout helps if leases are long or the node is loaded", cause);
        }
    }

    /// Counts a retry that another client's progress caused, which needs no pause.
    ///
    /// @throws LeaseConflictException after the timeout
    public void lostRace() {
        if (++lostRaces > FREE_RETRIES && isSpent()) {
            throw LeaseConflictException.of(operation + " lost " + lostRaces + " races with other clients and timed out after "
                    + TimeUnit.NANOSECONDS.toMillis(timeoutNanos) + " ms without effect: try again, or raise QueueOptions.timeout", null);
        }
    }

    /// Counts a restart after a lease has ended or a connection has broken, and backs off through `memory`.
    ///
    /// @throws LeaseConflictException after the timeout
    /// @throws OutcomeUnknownException instead, if it is the cause
    public void restart(Memory memory, RuntimeException cause) {
        if (++retries <= FREE_RETRIES) {
            return;
        }
        if (isSpent()) {
            if (cause instanceof OutcomeUnknownException) {
                throw cause;
            }
            Throwable deeper = cause.getCause();
            throw LeaseConflictException.of(operation + " gave up after " + TimeUnit.NANOSECONDS.toMillis(elapsedNanos()) + " ms and "
                    + retries + " restarts: its leases end before it does, or its connection keeps breaking (see QueueOptions.timeout);"
                    + " last: " + cause.getMessage() + (deeper == null ? "" : ": " + deeper.getMessage()), cause);
        }
        memory.pause(Backoff.nanos(memory.random(), retries - FREE_RETRIES));
    }

    private boolean isSpent() {
        return elapsedNanos() > timeoutNanos;
    }

    private long elapsedNanos() {
        return clock.getAsLong() - startNanos;
    }
}
