package io.leasehold.structures.internal.client.handle;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import java.util.function.LongSupplier;

/// Tells when one operation has waited enough for a full node. Each attempt that waits outlasts the pause between two sweeps, so the
/// operation would otherwise sweep and wait by turns for all of a long timeout. Not thread-safe.
final class FullNodeWait {
    private static final long WAIT_NANOS = 2_000_000_000;
    private static final int WAITS_MAX = 2;

    private final LongSupplier clock;
    private long attemptNanos;
    private int waits;

    FullNodeWait(LongSupplier clock) {
        this.clock = clock;
        attemptNanos = clock.getAsLong();
    }

    void noteAttempt() {
        attemptNanos = clock.getAsLong();
    }

    boolean isFinal(LeaseException failure) {
        return failure instanceof CapacityException && clock.getAsLong() - attemptNanos > WAIT_NANOS && ++waits >= WAITS_MAX;
    }
}
