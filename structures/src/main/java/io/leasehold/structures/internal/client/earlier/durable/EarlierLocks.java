package io.leasehold.structures.internal.client.earlier.durable;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.call.Caller;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.shared.Workers;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.retry.RetryDeadline;
import java.time.Duration;
import java.util.concurrent.Semaphore;

/// Holds what the [acquisitions][EarlierAcquisition] of one session share. Thread-safe.
public final class EarlierLocks {
    /// Waiters must leave a session enough calls for its holders and its structures.
    private static final int WAITERS_MAX = Caller.CALLS_MAX / 4;
    private static final Duration WAIT = Duration.ofSeconds(1);

    private final Leader leader;
    private final Semaphore places = new Semaphore(WAITERS_MAX, true);
    /// Each cluster has its own renewal threads, so that an unresponsive cluster cannot delay the renewals of locks in another.
    private final Workers renewers = Workers.overflowing(Threads.WORKERS_MAX, true);

    /// Reaches the leader of the catalogue.
    public interface Leader {
        NodeAnswer.Lock ask(LockRequest request, RetryDeadline deadline);

        /// Asks through the log, unless it knows that they are.
        boolean areReplicated(RetryDeadline deadline);

        /// A client that names one member among several takes that member's unreplicated locks, as its peers of 0.2.0 do.
        void warnUnlessNamesAreShared();
    }

    public EarlierLocks(Leader leader) {
        this.leader = leader;
    }

    Leader leader() {
        return leader;
    }

    Workers renewers() {
        return renewers;
    }

    /// Waits for up to `timeout` and a short time at most, and returns whether the lock is free.
    boolean await(String name, Duration timeout, RetryDeadline deadline) {
        // The response must come before the deadline, or a busy lock would look like an outage.
        Duration wait = Comparators.min(Comparators.min(timeout, WAIT), deadline.remaining().dividedBy(4));
        boolean hasPlace = Uninterruptibles.tryAcquireUninterruptibly(places, wait);
        try {
            int millis = (int) Math.ceilDiv(wait.toNanos() - deadline.elapsedNanos(), 1_000_000);
            return leader.ask(new LockRequest.Await(name, hasPlace ? millis : 0), deadline).isMet();
        } finally {
            places.release(hasPlace ? 1 : 0);
        }
    }
}
