package io.leasehold.structures.internal.retry;

import java.time.Duration;

/// How long the operations of a handle may take.
///
/// @param setting what a user changes it with; empty if it is fixed
public record TimeLimit(Duration length, String setting) {
    public static final TimeLimit DEFAULT = fixed(Duration.ofSeconds(10));

    public static TimeLimit fixed(Duration length) {
        return new TimeLimit(length, "");
    }

    /// Starts the timeout of the operation `what`.
    public Deadline start(Pacing pacing, String what) {
        return new Deadline(what, setting, pacing, pacing.clock().getAsLong(), Durations.nanos(length), true);
    }

    /// As [#start], for an operation that counts its retries.
    public RetryBudget budget(Pacing pacing, String what) {
        return new RetryBudget(start(pacing, what));
    }
}
