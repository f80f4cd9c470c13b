package io.leasehold.structures.internal.replicated;

import java.util.function.LongSupplier;

/// When an operation on a replicated structure gives up.
///
/// @param what the operation, for messages
/// @param waits whether it waits for a leader at all, as long as it is not in doubt
public record Deadline(String what, LongSupplier clock, long startNanos, long timeoutNanos, boolean waits) {
    public long elapsedNanos() {
        return clock.getAsLong() - startNanos;
    }

    public long remainingNanos() {
        return timeoutNanos - elapsedNanos();
    }

    /// The same for a caller that waits out an outage itself.
    public Deadline waiting(boolean itself) {
        return new Deadline(what, clock, startNanos, timeoutNanos, itself);
    }
}
