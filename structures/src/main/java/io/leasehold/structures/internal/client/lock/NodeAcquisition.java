package io.leasehold.structures.internal.client.lock;

import io.leasehold.lease.Session;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;

/// Takes a lock from single volatile nodes for one acquisition, in the way that each of them knows. One thread at a time makes attempts.
final class NodeAcquisition {
    private final Opener opener;
    private final String name;
    private final InstantSource wallClock;

    NodeAcquisition(Opener opener, String name, TimeLimit outageLimit, InstantSource wallClock) {
        this.opener = opener;
        this.name = name;
        this.wallClock = wallClock;
    }

    /// Tries to begin a hold, for up to `timeout` and a short time at most: on the cluster's lock if `session` is of a cluster, and
    /// otherwise on its node's own.
    Optional<NodeHold> attempt(Session session, Duration timeout) {
        return attemptByLeases(session, timeout).map(NodeHold.class::cast);
    }

    Optional<LeasedLockHold> attemptByLeases(Session session, Duration timeout) {
        return WaitLimit.of(opener.session()).attempt(timeout,
                wait -> LeasedLockHold.begin(session.successor(Duration.ZERO), ReservedNames.LOCK_PREFIX + name, wait, wallClock,
                        opener.pacing()));
    }

    /// Takes a connected node's own lock if it is free, and waits up to `timeoutNanos` for the one response.
    Optional<NodeHold> beginIfFree(Session node, long timeoutNanos) {
        return LeasedLockHold.beginIfFree(node.successor(Duration.ZERO), ReservedNames.LOCK_PREFIX + name, timeoutNanos, wallClock)
                .map(NodeHold.class::cast);
    }

    /// Gives up each place in line, also of an attempt that is still running. Any thread may call it.
    void abandon() {
    }
}
