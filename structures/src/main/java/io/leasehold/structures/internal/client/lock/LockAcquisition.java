package io.leasehold.structures.internal.client.lock;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.internal.client.earlier.durable.EarlierAcquisition;
import io.leasehold.structures.internal.client.holds.Hold;
import io.leasehold.structures.internal.client.holds.HoldClaim;
import io.leasehold.structures.internal.client.holds.Wish;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.Stake;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;

/// Makes one acquisition of a lock on a durable cluster, through all its attempts: by a claim, or else as earlier releases do. Whatever was
/// granted in doubt ends by itself, so a failure means that the lock is not acquired. One thread at a time makes attempts.
final class LockAcquisition {
    private final ClusterLocks locks;
    private final TimeLimit limit;
    private final Supplier<RetryDeadline> deadlines;
    private final boolean isOfLock;
    private final HoldClaim claim;
    private final EarlierAcquisition earlier;

    /// @param limit of each wait for a leader
    /// @param unreplicated makes one attempt at the unreplicated lock, for up to the given time
    LockAcquisition(ClusterLocks locks, Wish wish, TimeLimit limit, Opener opener,
            Function<Duration, Optional<? extends Hold>> unreplicated) {
        this.locks = locks;
        this.limit = limit;
        deadlines = () -> locks.begin(wish.what(), limit, opener.pacing());
        isOfLock = wish.isOfLock();
        claim = locks.claim(wish, opener.holdTermMillis());
        earlier = new EarlierAcquisition(locks.earlier(), wish.key(), locks::newHolder, deadlines, unreplicated);
    }

    /// Tries to begin a hold, for up to `timeout` and a short time at most, unless it has to wait for a leader.
    Optional<Hold> attempt(Duration timeout) {
        try {
            return step(timeout);
        } catch (NodeUnavailableException e) {
            if (earlier.isUnreplicated() || !locks.startOver(limit)) {
                throw e;
            }
            earlier.forget();
            return step(timeout);
        }
    }

    private Optional<Hold> step(Duration timeout) {
        if (!isOfLock) {
            RetryDeadline deadline = deadlines.get();
            return SharedHolds.persistently(deadline, () -> !Stake.isLeft() && claim.attempt(timeout, deadline)) ? Optional.of(claim)
                    : Optional.empty();
        }
        if (!earlier.isUnreplicated() && locks.mayTakeClaims()) {
            if (claim.attempt(timeout, deadlines.get())) {
                return Optional.of(claim);
            }
            if (locks.mayTakeClaims()) {
                return Optional.empty();
            }
        }
        Optional<Hold> hold = earlier.attempt(timeout);
        // The cluster may have declined another thread's claim, while this one is in line.
        hold.ifPresent(_ -> claim.abandon());
        return hold;
    }

    /// Gives up the place in line, also of an attempt that is still running. Any thread may call it.
    void abandon() {
        claim.abandon();
    }
}
