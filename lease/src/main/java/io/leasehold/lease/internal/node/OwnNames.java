package io.leasehold.lease.internal.node;

import io.leasehold.lease.AccessPolicy.Target;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.grant.Permissions;
import io.leasehold.lease.internal.node.holds.HoldDesk;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.protocol.ControlMessage.ClaimName;
import io.leasehold.lease.internal.protocol.ControlMessage.NameOwner;
import io.leasehold.lease.internal.protocol.ControlMessage.PeerPage;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/// Tracks the names that a node has outside its cluster's catalogue, so that clients never give one name two meanings. Only the control
/// thread uses it.
final class OwnNames {
    /// A claim matters most until its client has created the name, so the oldest can go.
    private static final int CLAIMS_MAX = 1024;
    /// Two visits of the neighbour that would tell a restarted node its cluster; see `RosterWatch`.
    private static final Duration GRACE = Duration.ofSeconds(1);
    private static final System.Logger LOG = System.getLogger(OwnNames.class.getName());

    private final NodeRoster roster;
    private final HoldDesk holds;
    private final Permissions permissions;
    private final Predicate<Target> exists;
    private final Predicate<Target> existsInCluster;
    private final LongSupplier clock;
    private final long graceEndNanos;
    private final Set<Allocation> spaces = new HashSet<>();
    /// Whether each claimed name is to be the node's own.
    private final SequencedMap<Target, Boolean> claims = new LinkedHashMap<>();
    /// What each session that has asked for peers was told.
    private final Map<NodeSession, Boolean> knowsOfPeers = new HashMap<>();
    /// The sessions that have opened a lock of the node while they knew of no cluster.
    private final Set<NodeSession> loneLockers = new HashSet<>();
    /// Such a session has ended, and its client may still have a lock.
    private boolean hasLoneClaims;
    private boolean hasWarned;

    /// @param existsInCluster whether anything at this node shows that its cluster has a name
    OwnNames(NodeOptions options, NodeRoster roster, HoldDesk holds, Predicate<Target> exists, Predicate<Target> existsInCluster) {
        this.roster = roster;
        this.holds = holds;
        permissions = new Permissions(options.policy());
        this.exists = exists;
        this.existsInCluster = existsInCluster;
        clock = options.clock();
        // No peer looks for a node at a port that the system has chosen. A node with a number is unlikely to be alone, and waits longer.
        int graces = options.device().port() == 0 ? 0 : options.node() == 0 ? 1 : 3;
        graceEndNanos = clock.getAsLong() + graces * GRACE.toNanos();
    }

    /// Makes the machine of holds and this class agree: a lock there is either counted here, or its client hears of the cluster.
    void meetHolds() {
        holds.setStanding(roster.isLockNode(), roster.hasPeers());
        for (NodeSession session : holds.takeNewLockers()) {
            noteLocker(session, ReservedNames.LOCK_PREFIX + "…");
        }
        hasLoneClaims = hasLoneClaims && holds.hasOwnClaims();
    }

    PeerPage page(int from) {
        meetHolds();
        long graceNanos = roster.isBlank() ? Math.max(0, graceEndNanos - clock.getAsLong()) : 0;
        boolean hasOwnLocks = !loneLockers.isEmpty() || hasLoneClaims || holds.hasEarlierOwnHolders();
        return new PeerPage(roster.hasPeers(), (int) TimeUnit.NANOSECONDS.toMillis(graceNanos),
                !spaces.isEmpty() || claims.containsValue(true), hasOwnLocks, roster.provisionalPage(from));
    }

    PeerPage page(NodeSession session, int from) {
        meetHolds();
        knowsOfPeers.put(session, roster.hasPeers());
        if (roster.hasPeers() && loneLockers.contains(session) && !holds.hasOwnClaims(session)
                && session.leases.sorted().stream().noneMatch(lease -> isOwnLock(lease.space))) {
            loneLockers.remove(session);
        }
        return page(from);
    }

    /// Whether the name is the node's own, or is about to be.
    boolean has(Target target) {
        return exists.test(target) || claims.getOrDefault(target, false);
    }

    NameOwner claim(NodeSession session, ClaimName claim) {
        Target target = new Target(claim.kind(), claim.name());
        if (has(target)) {
            return new NameOwner(true);
        }
        if (roster.hasPeers() || claims.containsKey(target) || existsInCluster.test(target)) {
            return new NameOwner(false);
        }
        if (permissions.mayChange(session, target)) {
            claims.put(target, !claim.isForCluster());
            if (claims.size() > CLAIMS_MAX) {
                claims.pollFirstEntry();
            }
        }
        return new NameOwner(!claim.isForCluster());
    }

    /// @param space named memory, or the root of a heap
    void created(NodeSession session, Allocation space) {
        String name = space.target().name();
        if (!ReservedNames.isLock(name, space.lengthBytes()) && !ReservedNames.isOfCluster(name)
                && ReservedNames.clusterArenaOf(name).isEmpty()) {
            claims.remove(space.target());
            spaces.add(space);
            warnIfUnaware(session, name);
        }
    }

    void opened(NodeSession session, Allocation space) {
        if (isOwnLock(space)) {
            noteLocker(session, space.target().name());
        }
    }

    private void noteLocker(NodeSession session, String name) {
        if (!knowsOfPeers.getOrDefault(session, false)) {
            loneLockers.add(session);
            warnIfUnaware(session, name);
        }
    }

    private static boolean isOwnLock(Allocation space) {
        return ReservedNames.isLock(space.target().name(), space.lengthBytes()) && !ReservedNames.isLikePart(space.target().name());
    }

    /// A refusal would break released programs, which may mean the node's own name.
    private void warnIfUnaware(NodeSession session, String name) {
        if (!hasWarned && roster.hasPeers() && !roster.hasListedPeers() && !knowsOfPeers.containsKey(session)) {
            hasWarned = true;
            LOG.log(System.Logger.Level.WARNING, "a client uses ''{0}'' as a name of this node alone, although the node has a cluster. If"
                    + " it means the name of the cluster, upgrade it or give it all addresses", name);
        }
    }

    void freed(Allocation space) {
        spaces.remove(space);
    }

    void sessionEnded(NodeSession session) {
        meetHolds();
        knowsOfPeers.remove(session);
        hasLoneClaims |= loneLockers.remove(session);
    }
}
