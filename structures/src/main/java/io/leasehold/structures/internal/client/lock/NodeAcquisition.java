package io.leasehold.structures.internal.client.lock;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.Session;
import io.leasehold.lease.internal.names.LockCells;
import io.leasehold.structures.internal.client.earlier.leased.LeasedLock;
import io.leasehold.structures.internal.client.holds.HoldClaim;
import io.leasehold.structures.internal.client.holds.LockNode;
import io.leasehold.structures.internal.client.holds.NodeHold;
import io.leasehold.structures.internal.client.holds.Wish;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.protocol.holds.HoldKind;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Takes a lock from single volatile nodes for one acquisition, in the way that each of them knows. One thread at a time makes attempts.
final class NodeAcquisition {
    /// A short timeout of the handle does not cut the wait for one response shorter.
    private static final TimeLimit RESPONSE_LIMIT_MIN = TimeLimit.fixed(Duration.ofSeconds(1));

    private final Opener opener;
    private final Wish wish;
    private final String name;
    private final TimeLimit outageLimit;
    private final InstantSource wallClock;
    /// The claims that no attempt has handed out. This guards them, and the next field.
    private final Map<NodeArbiter, HoldClaim> claims = new LinkedHashMap<>(2);
    private boolean isAbandoned;
    /// Where [#beginIfFree] has just found the lock taken.
    private volatile @Nullable NodeArbiter takenAt;

    NodeAcquisition(Opener opener, Wish wish, TimeLimit outageLimit, InstantSource wallClock) {
        this.opener = opener;
        this.wish = wish;
        name = wish.key();
        this.outageLimit = outageLimit;
        this.wallClock = wallClock;
    }

    /// Tries to begin a hold, for up to `timeout` and a short time at most: on the cluster's lock if `session` is of a cluster, and
    /// otherwise on its node's own.
    Optional<NodeHold> attempt(Session session, Duration timeout) {
        Session now = session.successor(Duration.ZERO);
        if (!session.isOfCluster()) {
            return attemptAt(session, now, timeout);
        }
        Session presumed = LockNode.presumed(now);
        if (presumed == null || !hasMachine(presumed, true)) {
            return attemptAt(session, lockNodeOf(opener, now, name), timeout);
        }
        Runnable check = LockNode.beginCheck(opener.session(), now, opener.pacing());
        Optional<NodeHold> begun = Optional.empty();
        boolean isConfirmed = false;
        try {
            try {
                begun = attemptAt(session, presumed, timeout);
            } finally {
                check.run();
            }
            isConfirmed = now.roster().lockNode() == presumed.nodes().getFirst();
        } finally {
            if (!isConfirmed) {
                begun.ifPresent(NodeHold::lose);
            }
        }
        return isConfirmed ? begun : attemptAt(session, lockNodeOf(opener, now, name), timeout);
    }

    /// This is the one choice between the machine and the leases of earlier nodes. A client without a term takes leases anywhere.
    private boolean hasMachine(Session part, boolean isOfCluster) {
        return part.offersHolds() && opener.holdTermMillis() > 0 && LockCells.fitsMachine(name, isOfCluster);
    }

    private Optional<NodeHold> attemptAt(Session session, Session part, Duration timeout) {
        if (!hasMachine(part, session.isOfCluster())) {
            if (!wish.isOfLock()) {
                throw tooOld(what(), part.nodes().getFirst());
            }
            return leased().attempt(session, timeout);
        }
        NodeArbiter arbiter = NodeArbiter.of(opener, session, part, wallClock);
        boolean isKnownTaken = arbiter.equals(takenAt) && !timeout.isPositive();
        takenAt = null;
        TimeLimit limit = outageLimit.allowed().compareTo(RESPONSE_LIMIT_MIN.length()) < 0 ? RESPONSE_LIMIT_MIN : outageLimit;
        return isKnownTaken ? Optional.empty() : attempt(arbiter, timeout, limit.start(opener.pacing(), what()));
    }

    static IllegalArgumentException tooOld(String what, int node) {
        return new IllegalArgumentException(what + " needs nodes of 0.6.0 or later that run the resident engine, and node " + node
                + " is none; upgrade it");
    }

    static Session lockNodeOf(Opener opener, Session cluster, String key) {
        Session part = LockNode.of(opener.session(), cluster, opener.pacing());
        if (part != null) {
            return part;
        }
        // The lookup asks all registrars, which may know that the node has left.
        boolean _ = Opener.has(cluster, AccessPolicy.Kind.NAMED, HoldKind.target(key).name());
        return cluster.on(cluster.roster().lockNode());
    }

    private String what() {
        return wish.what();
    }

    private Optional<NodeHold> attempt(NodeArbiter arbiter, Duration timeout, RetryDeadline deadline) {
        HoldClaim claim = claimAt(arbiter);
        return claim != null && claim.attempt(timeout, deadline) && handOut(arbiter)
                ? Optional.of(new ClaimedHold(claim, arbiter, !arbiter.hasSeenPeers())) : Optional.empty();
    }

    private synchronized @Nullable HoldClaim claimAt(NodeArbiter arbiter) {
        return isAbandoned ? null : claims.computeIfAbsent(arbiter, _ -> arbiter.client.claim(wish));
    }

    /// Returns false if the claim has been abandoned.
    private synchronized boolean handOut(NodeArbiter arbiter) {
        return claims.remove(arbiter) != null;
    }

    LeasedLock leased() {
        return new LeasedLock(opener, name, wallClock);
    }

    /// Takes a connected node's own lock if it is free, and waits up to `timeoutNanos` for the one response.
    Optional<NodeHold> beginIfFree(Session node, long timeoutNanos) {
        Session part = node.successor(Duration.ZERO);
        if (!hasMachine(part, false)) {
            return wish.isOfLock() ? leased().beginIfFree(part, timeoutNanos) : Optional.empty();
        }
        NodeArbiter arbiter = NodeArbiter.of(opener, node, part, wallClock);
        Optional<NodeHold> begun =
                attempt(arbiter, Duration.ZERO, TimeLimit.fixed(Duration.ofNanos(timeoutNanos)).startWhole(opener.pacing(), what()));
        takenAt = begun.isEmpty() ? arbiter : null;
        return begun;
    }

    /// Gives up each place in line, also of an attempt that is still running. Holds that attempts have returned stay. Any thread may call
    /// it.
    void abandon() {
        List<HoldClaim> left;
        synchronized (this) {
            isAbandoned = true;
            left = List.copyOf(claims.values());
            claims.clear();
        }
        left.forEach(HoldClaim::abandon);
    }
}
