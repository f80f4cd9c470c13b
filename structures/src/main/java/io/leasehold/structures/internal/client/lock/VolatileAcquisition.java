package io.leasehold.structures.internal.client.lock;

import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.client.holds.Hold;
import io.leasehold.structures.internal.client.holds.NodeHold;
import io.leasehold.structures.internal.client.holds.Wish;
import io.leasehold.structures.internal.client.type.Opener;
import io.leasehold.structures.internal.retry.Begun;
import io.leasehold.structures.internal.retry.Retry;
import io.leasehold.structures.internal.retry.Stake;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Makes one acquisition of an unreplicated lock, and decides which nodes have to grant it. One thread at a time makes attempts.
final class VolatileAcquisition {
    private final Opener opener;
    private final Wish wish;
    private final TimeLimit outageLimit;
    private final InstantSource wallClock;
    private final Runnable requireOpen;
    private final NodeAcquisition atNode;

    VolatileAcquisition(Opener opener, Wish wish, TimeLimit outageLimit, InstantSource wallClock, Runnable requireOpen) {
        this.opener = opener;
        this.wish = wish;
        this.outageLimit = outageLimit;
        this.wallClock = wallClock;
        this.requireOpen = requireOpen;
        atNode = new NodeAcquisition(opener, wish, outageLimit, wallClock);
    }

    /// Spares a free lock the worker, if one request to a connected node is all that it takes.
    @Nullable Begun<Optional<? extends Hold>> beginIfFree(long timeoutNanos) {
        Session own = opener.peekSession();
        boolean mustBeAlone = opener.joinsCluster();
        if (own == null || own.isDurable() || own.isOfCluster() || !own.isReady(mustBeAlone)) {
            return null;
        }
        try {
            NodeHold begun = atNode.beginIfFree(own, timeoutNanos).orElse(null);
            if (begun == null) {
                return null;
            }
            if (!mustBeAlone || (begun.hasFoundNodeAlone() && own.isReady(true))) {
                return Begun.done(Optional.of(mustBeAlone ? lone(begun) : begun));
            }
            Supplier<@Nullable Optional<? extends Hold>> kept =
                    () -> keepIfAlone(begun, Stake::isLeft) ? Optional.of(lone(begun)) : null;
            return new Begun<>(false, false, kept);
        } catch (LeaseException _) {
            // The full attempt knows which failures pass.
            return null;
        }
    }

    /// Tries to begin a hold, for up to `timeout` and a short time at most.
    Optional<? extends Hold> attempt(Duration timeout, BooleanSupplier isCancelled) {
        Session own = opener.session();
        if (own.isOfCluster()) {
            return attemptInCluster(opener, own.roster().nodesWithOwnLocks(), timeout, isCancelled);
        }
        if (!opener.joinsCluster()) {
            return attemptUnreplicated(opener, timeout, isCancelled);
        }
        if (!persistently(isCancelled, () -> Optional.of(own.hadPeers())).orElse(false)) {
            Optional<NodeHold> alone = attemptUnreplicated(opener, timeout, isCancelled);
            if (alone.isEmpty() || keepIfAlone(alone.get(), isCancelled)) {
                return alone.map(this::lone);
            }
        }
        return isCancelled.getAsBoolean() ? Optional.empty() : opener.cluster().flatMap(all -> attemptInCluster(all,
                Stream.concat(own.nodes().stream(), all.session().roster().nodesWithOwnLocks().stream())
                        .filter(node -> !all.session().roster().hasLeft(node)).distinct().sorted().toList(), timeout, isCancelled));
    }

    /// Keeps the hold only if the node knows of no cluster. The check follows the acquisition, so that a client that later tells the node
    /// of a cluster learns of the hold.
    private boolean keepIfAlone(NodeHold begun, BooleanSupplier isCancelled) {
        boolean isAlone = false;
        try {
            Session own = opener.session();
            isAlone = persistently(isCancelled, () -> Optional.of(!(begun.hasFoundNodeAlone() ? own.hadPeers() : own.hasPeers())))
                    .orElse(false);
            return isAlone;
        } finally {
            if (!isAlone) {
                begun.end();
            }
        }
    }

    private Hold lone(NodeHold begun) {
        return LoneHold.of(begun, () -> {
            VolatileAcquisition later = new VolatileAcquisition(opener, wish, outageLimit, wallClock, requireOpen);
            try {
                return opener.cluster().flatMap(all -> later.attemptUnreplicated(all, Duration.ZERO, () -> !begun.isKept()));
            } finally {
                later.abandon();
            }
        });
    }

    /// Takes the own locks of `nodes`, in that order, and then the cluster's.
    private Optional<? extends Hold> attemptInCluster(Opener all, List<Integer> nodes, Duration timeout, BooleanSupplier isCancelled) {
        if (nodes.isEmpty()) {
            return attemptUnreplicated(all, timeout, isCancelled);
        }
        Supplier<Optional<? extends Hold>> rest = () -> attemptInCluster(all, nodes.subList(1, nodes.size()), timeout, isCancelled);
        if (!opener.session().isOfCluster() && opener.session().nodes().contains(nodes.getFirst())) {
            return attemptUnreplicated(opener, timeout, isCancelled).flatMap(held -> JointHold.begin(held, rest));
        }
        int node = nodes.getFirst();
        Optional<Optional<NodeHold>> response = persistently(isCancelled, () -> {
            // The node may have been discarded meanwhile, have become clear, or have responded with a higher number.
            if (!all.session().roster().nodesWithOwnLocks().contains(node)) {
                return Optional.empty();
            }
            try {
                return Optional.of(atNode.attempt(all.session().successor(Duration.ZERO).on(node), timeout));
            } catch (NodeUnavailableException e) {
                throw Opener.undecided(node, "a holder of this lock", e);
            }
        });
        if (response.isPresent()) {
            return response.get().flatMap(held -> JointHold.begin(held, rest));
        }
        return isCancelled.getAsBoolean() ? Optional.empty() : attemptInCluster(all, Stream.concat(nodes.stream(),
                all.session().roster().nodesWithOwnLocks().stream()).filter(later -> later > node).distinct().sorted().toList(),
                timeout, isCancelled);
    }

    private Optional<NodeHold> attemptUnreplicated(Opener home, Duration timeout, BooleanSupplier isCancelled) {
        Session session = home.session();
        return persistently(isCancelled, () -> atNode.attempt(session, timeout));
    }

    /// Asks until the node has answered once.
    private <T> Optional<T> persistently(BooleanSupplier isCancelled, Supplier<Optional<T>> step) {
        // Whatever was granted in doubt ends by itself, so the lock is not acquired.
        Retry.Policy policy = (failure, deadline) -> failure instanceof OutcomeUnknownException
                || failure instanceof LeaseConflictException || Retry.AT_MOST_ONCE.retries(failure, deadline);
        return new Retry(wish.what(), outageLimit, opener.pacing()).run(policy, () -> {
            requireOpen.run();
            return isCancelled.getAsBoolean() ? Optional.empty() : step.get();
        });
    }

    /// Makes an attempt at the lock that a client of 0.2.0 takes at a durable node.
    Optional<NodeHold> attemptByLeases(Duration timeout, BooleanSupplier isCancelled) {
        return persistently(isCancelled, () -> atNode.leased().attempt(opener.session(), timeout));
    }

    /// See [NodeAcquisition#abandon].
    void abandon() {
        atNode.abandon();
    }
}
