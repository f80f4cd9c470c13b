package io.leasehold.structures.internal.client.earlier.durable;

import com.google.common.base.Suppliers;
import io.leasehold.structures.internal.client.holds.Hold;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.retry.RetryDeadline;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

/// Makes one acquisition of a lock by the requests of 0.5.0, through all its attempts. Not thread-safe.
///
/// While the cluster's locks are not replicated, it takes the unreplicated lock that clients of 0.2.0 take, and keeps that only as long as
/// the log confirms this. Whatever was granted in doubt ends by itself, so a failure means that the lock is not acquired.
public final class EarlierAcquisition {
    private final EarlierLocks locks;
    private final String name;
    private final Supplier<RetryDeadline> deadlines;
    private final Supplier<UUID> holder;
    private final Function<Duration, Optional<? extends Hold>> unreplicated;
    /// What the last attempt has found. A waiter relies on it, and so adds nothing to the log.
    private Finding last = Finding.NOTHING;

    private enum Finding { NOTHING, TAKEN, UNREPLICATED }

    private record Replicated(EarlierLocks locks, String name, UUID holder, long token) implements RenewedHold.Claim {
        @Override
        public boolean renew(RetryDeadline deadline) {
            return locks.leader().ask(new LockRequest.Renew(name, holder, token), deadline).isMet();
        }

        @Override
        public void release(RetryDeadline deadline) {
            locks.leader().ask(new LockRequest.Release(name, holder, token), deadline);
        }
    }

    private record Unreplicated(EarlierLocks locks, Hold tenure) implements RenewedHold.Claim {
        @Override
        public long token() {
            return tenure.token();
        }

        @Override
        public boolean renew(RetryDeadline deadline) {
            return !locks.leader().areReplicated(deadline);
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

    /// @param deadlines starts a wait for a leader
    /// @param unreplicated makes one attempt at the unreplicated lock, for up to the given time
    public EarlierAcquisition(EarlierLocks locks, String name, Supplier<UUID> holders, Supplier<RetryDeadline> deadlines,
            Function<Duration, Optional<? extends Hold>> unreplicated) {
        this.locks = locks;
        this.name = name;
        holder = Suppliers.memoize(holders::get);
        this.deadlines = deadlines;
        this.unreplicated = unreplicated;
    }

    /// Whether it contends for the unreplicated lock.
    public boolean isUnreplicated() {
        return last == Finding.UNREPLICATED;
    }

    /// The cluster may be another from now on.
    public void forget() {
        last = Finding.NOTHING;
    }

    /// Tries to begin a hold, for up to `timeout` and a short time at most, unless it has to wait for a leader.
    public Optional<Hold> attempt(Duration timeout) {
        if (last == Finding.TAKEN) {
            last = locks.await(name, timeout, deadlines.get()) ? Finding.NOTHING : Finding.TAKEN;
            return Optional.empty();
        }
        if (last == Finding.NOTHING && locks.leader().areReplicated(deadlines.get())) {
            return acquire();
        }
        last = Finding.UNREPLICATED;
        locks.leader().warnUnlessNamesAreShared();
        return unreplicated.apply(timeout).flatMap(this::confirm);
    }

    private Optional<Hold> acquire() {
        RetryDeadline deadline = deadlines.get();
        Optional<Hold> hold;
        do {
            long askedNanos = deadline.pacing().clock().getAsLong();
            NodeAnswer.Lock answer = locks.leader().ask(new LockRequest.Acquire(name, holder.get()), deadline);
            if (!answer.isMet()) {
                last = Finding.TAKEN;
                return Optional.empty();
            }
            hold = RenewedHold.begin(new Replicated(locks, name, holder.get(), answer.token()), answer.termMillis(), askedNanos,
                    deadline.pacing(), locks.renewers());
        } while (hold.isEmpty());
        return hold;
    }

    private Optional<Hold> confirm(Hold tenure) {
        RetryDeadline deadline = deadlines.get();
        Optional<Hold> hold = Optional.empty();
        try {
            while (hold.isEmpty()) {
                long askedNanos = deadline.pacing().clock().getAsLong();
                if (locks.leader().areReplicated(deadline)) {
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
