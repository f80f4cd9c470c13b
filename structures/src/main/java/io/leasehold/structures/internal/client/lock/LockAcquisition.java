package io.leasehold.structures.internal.client.lock;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.internal.client.holds.Hold;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Makes one acquisition of a lock on a durable cluster, through all its attempts. Not thread-safe.
///
/// While the cluster's locks are not replicated, it takes the unreplicated lock that clients of 0.2.0 take, and keeps that only as long as
/// the log confirms this. Whatever was granted in doubt ends by itself, so a failure means that the lock is not acquired.
public final class LockAcquisition {
    private final ClusterLocks locks;
    private final String name;
    private final TimeLimit limit;
    private final Pacing pacing;
    private final UUID holder;
    private final Function<Duration, Optional<LeasedLockHold>> unreplicated;
    /// What the last attempt has found. A waiter relies on it, and so adds nothing to the log.
    private Finding last = Finding.NOTHING;

    private enum Finding { NOTHING, TAKEN, UNREPLICATED }

    private record Replicated(ClusterLocks locks, String name, UUID holder, long token) implements RenewedHold.Claim {
        @Override
        public boolean renew(RetryDeadline deadline) {
            return locks.ask(new LockRequest.Renew(name, holder, token), deadline).isMet();
        }

        @Override
        public void release(RetryDeadline deadline) {
            locks.ask(new LockRequest.Release(name, holder, token), deadline);
        }
    }

    private record Unreplicated(ClusterLocks locks, LeasedLockHold tenure) implements RenewedHold.Claim {
        @Override
        public long token() {
            return tenure.token();
        }

        @Override
        public boolean renew(RetryDeadline deadline) {
            return !locks.areReplicated(deadline);
        }

        @Override
        public void release(RetryDeadline deadline) {
            tenure.end();
        }

        @Override
        public boolean isIntact() {
            return tenure.isKept();
        }
    }

    /// @param limit of each wait for a leader
    /// @param unreplicated makes one attempt at the unreplicated lock, for up to the given time
    public LockAcquisition(ClusterLocks locks, String name, TimeLimit limit, Pacing pacing,
            Function<Duration, Optional<LeasedLockHold>> unreplicated) {
        this.locks = locks;
        this.name = name;
        this.limit = limit;
        this.pacing = pacing;
        this.unreplicated = unreplicated;
        holder = locks.newHolder();
    }

    /// Tries to begin a hold, for up to `timeout` and a short time at most, unless it has to wait for a leader.
    public Optional<Hold> attempt(Duration timeout) {
        try {
            return step(timeout);
        } catch (NodeUnavailableException e) {
            if (last == Finding.UNREPLICATED || !locks.startOver(limit)) {
                throw e;
            }
            last = Finding.NOTHING;
            return step(timeout);
        }
    }

    /// Gives up the place in line, also of an attempt that is still running. Any thread may call it.
    public void abandon() {
    }

    private RetryDeadline begin() {
        return locks.begin("acquiring lock '" + name + "'", limit, pacing);
    }

    private Optional<Hold> step(Duration timeout) {
        if (last == Finding.TAKEN) {
            last = locks.await(name, timeout, begin()) ? Finding.NOTHING : Finding.TAKEN;
            return Optional.empty();
        }
        if (last == Finding.NOTHING && locks.areReplicated(begin())) {
            return acquire();
        }
        last = Finding.UNREPLICATED;
        locks.warnUnlessNamesAreShared();
        return unreplicated.apply(timeout).flatMap(this::confirm);
    }

    private Optional<Hold> acquire() {
        RetryDeadline deadline = begin();
        Optional<Hold> hold;
        do {
            long askedNanos = deadline.pacing().clock().getAsLong();
            NodeAnswer.Lock answer = locks.ask(new LockRequest.Acquire(name, holder), deadline);
            if (!answer.isMet()) {
                last = Finding.TAKEN;
                return Optional.empty();
            }
            hold = RenewedHold.begin(new Replicated(locks, name, holder, answer.token()), answer.termMillis(), askedNanos,
                    deadline.pacing(), locks.renewers());
        } while (hold.isEmpty());
        return hold;
    }

    private Optional<Hold> confirm(LeasedLockHold tenure) {
        RetryDeadline deadline = begin();
        Optional<Hold> hold = Optional.empty();
        try {
            while (hold.isEmpty()) {
                long askedNanos = deadline.pacing().clock().getAsLong();
                if (locks.areReplicated(deadline)) {
                    return acquire();
                }
                hold = RenewedHold.begin(new Unreplicated(locks, tenure), LockRequest.TERM_MILLIS, askedNanos, deadline.pacing(),
                        locks.renewers());
            }
            CompletableFuture<Void> _ = tenure.whenLost().thenRun(hold.get()::lose);
            return hold;
        } finally {
            if (hold.isEmpty()) {
                tenure.end();
            }
        }
    }
}
