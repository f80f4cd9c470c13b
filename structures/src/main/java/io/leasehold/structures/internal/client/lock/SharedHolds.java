package io.leasehold.structures.internal.client.lock;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.client.holds.Arbiter;
import io.leasehold.structures.internal.client.holds.HoldClaim;
import io.leasehold.structures.internal.client.holds.Wish;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.protocol.holds.HoldKind;
import io.leasehold.structures.internal.protocol.holds.HoldRequest;
import io.leasehold.structures.internal.protocol.holds.HoldResponse;
import io.leasehold.structures.internal.retry.Retry;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.BiFunction;
import java.util.function.Supplier;

/// Finds the one arbiter of a client's semaphores and elections, and asks it. Thread-safe.
public final class SharedHolds {
    private final Opener opener;
    private final TimeLimit limit;
    /// Keeps what the session has learned of a durable cluster.
    private volatile Optional<ClusterLocks> cluster = Optional.empty();

    /// A view, and the arbiter that has the next.
    record Seen(Arbiter arbiter, HoldResponse.View view) {
    }

    /// @param limit of each wait for the arbiter
    public SharedHolds(Opener opener, TimeLimit limit) {
        this.opener = opener;
        this.limit = limit;
    }

    /// Repeats a step that may run twice through an outage.
    static <T> T persistently(RetryDeadline deadline, Supplier<T> step) {
        try {
            return step.get();
        } catch (LeaseException e) {
            return Retry.after(e, deadline, (failure, _) -> failure instanceof OutcomeUnknownException
                    || Retry.AT_MOST_ONCE.retries(failure, deadline), step);
        }
    }

    /// Runs a step at the durable cluster, or else at the session that has the client's volatile names.
    private <T> T run(String what, BiFunction<ClusterLocks, RetryDeadline, T> replicated,
            BiFunction<Session, RetryDeadline, T> unreplicated) {
        cluster = ClusterLocks.of(opener);
        ClusterLocks locks = cluster.orElse(null);
        if (locks == null) {
            RetryDeadline deadline = limit.start(opener.pacing(), what);
            return persistently(deadline, () -> {
                Session own = opener.session();
                return unreplicated.apply(!own.isOfCluster() && opener.joinsCluster() && own.hasPeers() ? own.cluster() : own, deadline);
            });
        }
        Supplier<T> step = () -> {
            RetryDeadline deadline = locks.begin(what, limit, opener.pacing());
            return persistently(deadline, () -> replicated.apply(locks, deadline));
        };
        try {
            return step.get();
        } catch (NodeUnavailableException e) {
            if (!locks.startOver(limit)) {
                throw e;
            }
            return step.get();
        }
    }

    private NodeArbiter arbiterOf(Session session, String key, RetryDeadline deadline) {
        Session now = session.successor(Duration.ZERO);
        Session part = session.isOfCluster() ? NodeAcquisition.lockNodeOf(opener, now, key) : now;
        if (!part.offersHolds()) {
            throw NodeAcquisition.tooOld(deadline.what(), part.nodes().getFirst());
        }
        return NodeArbiter.of(opener, session, part, InstantSource.system());
    }

    private <T> T at(String verb, String key, BiFunction<Arbiter, RetryDeadline, T> step) {
        return run(verb + " " + HoldKind.describe(key), (locks, deadline) -> step.apply(locks.arbiter(), deadline),
                (session, deadline) -> step.apply(arbiterOf(session, key, deadline), deadline));
    }

    private static HoldResponse.View look(Arbiter arbiter, String key, RetryDeadline deadline) {
        return (HoldResponse.View) arbiter.ask(new HoldRequest.Look(key, -1, 0), deadline);
    }

    Seen see(String key) {
        return at("reading", key, (arbiter, deadline) -> new Seen(arbiter, look(arbiter, key, deadline)));
    }

    /// How a name stands now.
    public HoldResponse.View look(String key) {
        return see(key).view;
    }

    /// Whether a client that has this arbiter from [#see] has to look for another, since its lone node has joined a cluster.
    boolean isOutgrown(Arbiter arbiter) {
        return arbiter instanceof NodeArbiter node && node.isOutgrown(opener);
    }

    /// Takes a name from its present holders.
    void expel(String key) {
        HoldRequest request = new HoldRequest.Expel(key, look(key).lastToken());
        HoldResponse _ = at("destroying", key, (arbiter, deadline) -> arbiter.ask(request, deadline));
    }

    /// The keys that have claims, as [HoldRequest.Census] selects them. It has none from a volatile node that is down or too old.
    public List<String> census(String only) {
        HoldRequest request = new HoldRequest.Census(only);
        HoldResponse found = run("listing the semaphores and elections", (locks, deadline) -> locks.arbiter().ask(request, deadline),
                (session, deadline) -> {
                    try {
                        Session now = session.successor(Duration.ZERO);
                        int node = now.isOfCluster() ? now.roster().lockNode() : 0;
                        Session part = !now.isOfCluster() ? now : now.roster().seemsWell(node) ? now.on(node) : null;
                        if (part != null && part.offersHolds()) {
                            return NodeArbiter.of(opener, session, part, InstantSource.system()).ask(request, deadline);
                        }
                    } catch (NodeUnavailableException | OutcomeUnknownException _) {
                        // A list does not wait for a node that is down.
                    }
                    return new HoldResponse.Keys(List.of());
                });
        return ((HoldResponse.Keys) found).keys();
    }

    /// Returns a claim that has joined an election.
    HoldClaim join(Wish wish) {
        return run(wish.what(), (locks, deadline) -> join(locks.claim(wish, opener.holdTermMillis()), deadline), (session, deadline) -> {
            if (session.isOfCluster()) {
                session.roster().nodesWithOwnLocks().forEach(node -> requireNoLoneLeader(session, node, wish, deadline));
            }
            NodeArbiter arbiter = arbiterOf(session, wish.key(), deadline);
            HoldClaim claim = join(arbiter.client.claim(wish), deadline);
            if (!session.isOfCluster() && opener.joinsCluster()) {
                // The cluster's participants do not see this one.
                Runnable withdrawal = arbiter.whenAmongPeers(claim::lose);
                claim.whenOver(withdrawal);
                if (arbiter.hasSeenPeers()) {
                    claim.lose();
                    throw NodeUnavailableException.of("the node has just joined a cluster", null);
                }
            }
            return claim;
        });
    }

    /// A node that was alone may have participants from then. They leave when they hear of the cluster, and no more come.
    private void requireNoLoneLeader(Session all, int node, Wish wish, RetryDeadline deadline) {
        NodeArbiter arbiter = arbiterOf(all.successor(Duration.ZERO).on(node), wish.key(), deadline);
        HoldClaim probe = arbiter.client.claim(wish);
        try {
            if (!probe.attempt(Duration.ZERO, deadline) || !probe.end() || !arbiter.hasSeenPeers()) {
                throw NodeUnavailableException.of("node " + node + " may have participants that its cluster does not know of", null);
            }
        } finally {
            probe.abandon();
        }
    }

    private static HoldClaim join(HoldClaim claim, RetryDeadline deadline) {
        boolean hasJoined = false;
        try {
            hasJoined = claim.join(deadline);
            if (!hasJoined) {
                throw NodeUnavailableException.of("the response came too late to rely on", null);
            }
            return claim;
        } finally {
            if (!hasJoined) {
                claim.abandon();
            }
        }
    }
}
