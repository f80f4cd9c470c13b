package io.leasehold.structures.internal.handle;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.internal.memory.Backoff;
import io.leasehold.structures.internal.memory.Durations;
import io.leasehold.structures.internal.memory.leased.SystemSources;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// The wait of one operation for a node that is unreachable. Not thread-safe.
public final class Outage {
    private static final long PAUSE_MIN_NANOS = 500_000;
    private static final long PAUSE_MAX_NANOS = 50_000_000;

    private final String name;
    private final long timeoutNanos;
    private final long startNanos = SystemSources.NANOS.getAsLong();
    private int pauses;

    /// Starts the timeout of an operation on the structure `name`.
    public Outage(String name, Duration timeout) {
        this.name = name;
        timeoutNanos = Durations.nanos(timeout);
    }

    /// Whether the operation had no effect, and can succeed when the node is back.
    public static boolean isCauseOf(LeaseException failure) {
        return failure instanceof NodeUnavailableException && failure.isRetryable() && failure.effect() == LeaseException.Effect.NONE;
    }

    public boolean isOver() {
        return remainingNanos() <= 0;
    }

    private long remainingNanos() {
        return timeoutNanos - (SystemSources.NANOS.getAsLong() - startNanos);
    }

    /// Returns when the operation should run again, and keeps the interrupt status.
    ///
    /// @param failure without effect
    /// @param hasSessionEnded whether a session that the operation used has ended
    /// @param waits whether to wait for the node at all
    /// @throws LeaseException `failure` if no outage explains it; a retryable one if the node is not back in time
    public void sitOut(LeaseException failure, boolean hasSessionEnded, boolean waits) {
        if (!isCauseOf(failure) && !(hasSessionEnded && failure instanceof LeaseExpiredException)) {
            throw failure;
        }
        if (!waits || isOver()) {
            long millis = TimeUnit.NANOSECONDS.toMillis(timeoutNanos - remainingNanos());
            throw NodeUnavailableException.of("'" + name + "' was unreachable for " + millis + " ms; the operation had no effect, and the"
                    + " handle goes on reconnecting, so try again: " + failure.getMessage(), failure);
        }
        pause(Math.min(remainingNanos(), Backoff.nanos(SystemSources.RANDOM, pauses++, PAUSE_MIN_NANOS, PAUSE_MAX_NANOS)));
    }

    /// Parks although the thread is interrupted, and keeps that status.
    static void pause(long nanos) {
        boolean wasInterrupted = Thread.interrupted();
        LockSupport.parkNanos(nanos);
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
