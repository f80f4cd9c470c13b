package io.leasehold.structures.internal.client.earlier.leased;

import io.leasehold.lease.Session;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.structures.internal.client.holds.NodeHold;
import io.leasehold.structures.internal.client.type.Opener;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Optional;

/// Takes a lock at a node without the machine of holds. Thread-safe.
public record LeasedLock(Opener opener, String name, InstantSource wallClock) {
    /// Tries to begin a hold, for up to `timeout` and a short time at most.
    public Optional<NodeHold> attempt(Session session, Duration timeout) {
        return WaitLimit.of(opener.session()).attempt(timeout,
                wait -> LeasedLockHold.begin(session.successor(Duration.ZERO), ReservedNames.LOCK_PREFIX + name, wait, wallClock,
                        opener.pacing())).map(NodeHold.class::cast);
    }

    /// Takes a connected node's own lock if it is free, and waits up to `timeoutNanos` for the one response.
    public Optional<NodeHold> beginIfFree(Session node, long timeoutNanos) {
        return LeasedLockHold.beginIfFree(node, ReservedNames.LOCK_PREFIX + name, timeoutNanos, wallClock).map(NodeHold.class::cast);
    }
}
