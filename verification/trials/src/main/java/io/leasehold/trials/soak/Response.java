package io.leasehold.trials.soak;

import com.google.common.base.Throwables;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeRestartedException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import java.util.OptionalLong;

/// What became of one operation.
///
/// @param text the result as a number, which is empty if there is none; or the stack trace of a failure
record Response(Outcome outcome, String text) {
    enum Outcome {
        /// The operation returned.
        ACKNOWLEDGED,
        /// The node was unreachable until the timeout, and the operation had no effect.
        UNAVAILABLE,
        /// A pause or an outage took its leases and outlasted its timeout, and it had no effect.
        TIMED_OUT,
        /// The node was full, and the operation had no effect.
        FULL,
        /// The session or the process ended while the operation was in flight, so it may have happened.
        UNKNOWN,
        /// The operation threw an exception that it must not throw, or read damaged data.
        FAILED;

        boolean hadNoEffect() {
            return this == UNAVAILABLE || this == TIMED_OUT || this == FULL;
        }
    }

    private static final char LINE_BREAK = '\u001e';

    static Response of(OptionalLong result) {
        return new Response(Outcome.ACKNOWLEDGED, result.isPresent() ? Long.toString(result.getAsLong()) : "");
    }

    static Response of(Exception failure) {
        boolean hadNoEffect = failure instanceof LeaseException lease && lease.effect() == LeaseException.Effect.NONE;
        Outcome outcome = switch (failure) {
            case OutcomeUnknownException _ -> Outcome.UNKNOWN;
            case NodeRestartedException _ -> Outcome.FAILED;
            case NodeUnavailableException e when hadNoEffect && e.isRetryable() -> Outcome.UNAVAILABLE;
            case LeaseConflictException e when hadNoEffect && e.getCause() != null -> Outcome.TIMED_OUT;
            case CapacityException _ when hadNoEffect -> Outcome.FULL;
            default -> Outcome.FAILED;
        };
        return new Response(outcome, outcome == Outcome.FAILED ? Throwables.getStackTraceAsString(failure) : "");
    }

    static Response parse(String line) {
        int space = line.indexOf(' ');
        return new Response(Outcome.valueOf(line.substring(0, space)), line.substring(space + 1).replace(LINE_BREAK, '\n'));
    }

    String line() {
        return outcome + " " + text.replace('\n', LINE_BREAK);
    }

    boolean isAcknowledged() {
        return outcome == Outcome.ACKNOWLEDGED;
    }

    /// The result of an acknowledged operation.
    OptionalLong result() {
        return text.isEmpty() ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(text));
    }
}
