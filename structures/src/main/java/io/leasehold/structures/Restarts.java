package io.leasehold.structures;

import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.OutcomeUnknownException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// Counts how often one operation had to start over, pauses in between, and ends it when its time is up. For one thread.
final class Restarts {
    /// Restarts without a pause: a lease that was renewed costs one, a chunk that is touched for the first time another.
    private static final int EAGER = 4;

    private final Memory memory;
    private final String operation;
    private final long timeoutNanos;
    private final long begin;
    private int count;
    private int losses;

    /// @param operation what to call the operation in the message
    Restarts(Memory memory, String operation, long timeoutNanos) {
        this.memory = memory;
        this.operation = operation;
        this.timeoutNanos = timeoutNanos;
        begin = memory.clock().getAsLong();
    }

    private static String reason(RuntimeException cause) {
        Throwable deeper = cause.getCause();
        return deeper == null ? cause.getMessage() : cause.getMessage() + ": " + deeper.getMessage();
    }

    /// What to tell a caller whom `obstacle` has kept from finding out what became of a step whose answer was `lost`: that nobody
    /// knows, though the obstacle itself has changed nothing.
    ///
    /// @param lost `null` if nothing is in doubt
    static RuntimeException unlessInDoubt(RuntimeException obstacle, @Nullable OutcomeUnknownException lost) {
        if (lost == null || lost == obstacle) {
            return obstacle;
        }
        lost.addSuppressed(obstacle);
        return lost;
    }

    /// Counts a retry that another client's progress caused, which needs no pause.
    ///
    /// @throws LeaseConflictException if the operation's time is up
    void lostRace() {
        if (++losses > EAGER && memory.clock().getAsLong() - begin > timeoutNanos) {
            throw LeaseConflictException.of(operation + " lost " + losses + " races with other clients and timed out after "
                    + TimeUnit.NANOSECONDS.toMillis(timeoutNanos) + " ms without effect: try again, or raise QueueOptions.timeout", null);
        }
    }

    /// Counts one more.
    ///
    /// @throws LeaseConflictException if the operation's time is up
    /// @throws OutcomeUnknownException likewise, if it is the cause
    void again(RuntimeException cause) {
        long passed = memory.clock().getAsLong() - begin;
        if (++count > EAGER && passed > timeoutNanos) {
            if (cause instanceof OutcomeUnknownException) {
                throw cause;
            }
            throw LeaseConflictException.of(operation + " gave up after " + TimeUnit.NANOSECONDS.toMillis(passed) + " ms and "
                    + count + " restarts: its leases end before it does, or its connection keeps breaking (see QueueOptions.timeout);"
                    + " last: " + reason(cause), cause);
        }
        if (count > EAGER) {
            memory.pause(Backoff.nanos(memory.random(), count - EAGER));
        }
    }
}
