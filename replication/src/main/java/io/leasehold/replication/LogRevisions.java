package io.leasehold.replication;

import io.leasehold.lease.LeaseException;
import io.leasehold.replication.raft.Proposer;
import io.leasehold.replication.state.CatalogueState;
import io.leasehold.replication.state.LockChange;
import io.leasehold.replication.state.LockTable;
import io.leasehold.structures.internal.client.cluster.ClusterClient;
import io.leasehold.structures.internal.client.cluster.Peers;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.LockRequest;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Place;
import io.leasehold.structures.internal.replicated.protocol.Request;
import io.leasehold.structures.internal.replicated.protocol.Response;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Knows which members can apply the operations that came after 0.5.0. A leader logs none of those before all can, and before
/// the catalogue's log says so, which keeps nodes of 0.5.0 out from then on. Thread-safe.
final class LogRevisions {
    private static final Duration TIMEOUT = Duration.ofSeconds(1);

    private final int self;
    private final Peers peers;
    /// A member stays here while it is silent.
    private final Set<Integer> current = ConcurrentHashMap.newKeySet();

    LogRevisions(int self, Peers peers) {
        this.self = self;
        this.peers = peers;
    }

    /// Asks a member that has just responded, unless its answer is known.
    ///
    /// @param hasReturned whether it was silent before, and so may run another release now
    void follow(int node, boolean hasReturned) {
        if (hasReturned || !current.contains(node)) {
            boolean _ = ask(node);
        }
    }

    /// It waits for the members that it has to ask.
    boolean areAllCurrent() {
        List<Integer> members = peers.layout().members().stream().map(Layout.Member::node).toList();
        current.retainAll(members);
        return !members.isEmpty() && members.stream().allMatch(node -> node == self || current.contains(node) || ask(node));
    }

    /// Serves [LockRequest.Revise] at the leader of the catalogue. It may block.
    CompletableFuture<Response> revise(LockTable table, Proposer proposer) {
        if (table.takesClaims()) {
            return CompletableFuture.completedFuture(new Response(0, new NodeAnswer.Value(0)));
        }
        return areAllCurrent() && proposer.isUpgraded() ? proposer.propose(LockChange.revision())
                : CompletableFuture.completedFuture(Response.DECLINED);
    }

    /// Whether the leader of any group may log those operations. It may block.
    static boolean mayLog(LockTable table, ClusterClient members) {
        try {
            return table.takesClaims() || members.ask(Place.CATALOGUE.group(), new Request.OnLocks(new LockRequest.Revise()),
                    TimeLimit.fixed(TIMEOUT).start(members.pacing(), "revising the log")).response().answer() instanceof NodeAnswer.Value;
        } catch (LeaseException _) {
            return false;
        }
    }

    /// Why a node cannot join the cluster, if it cannot. It may block.
    Optional<Response> refusalOf(int node, CatalogueState catalogue, Proposer proposer) {
        if (node == self || !catalogue.locks().takesClaims() || catalogue.layout().member(node).isEmpty()) {
            return Optional.empty();
        }
        peers.learn(catalogue.layout());
        try {
            return isCurrent(node) ? Optional.empty() : Optional.of(new Response(0,
                    new NodeAnswer.Invalid("node " + node + " runs 0.5.0 or earlier, which cannot read this cluster's log; upgrade it")));
        } catch (LeaseException _) {
            return Optional.of(proposer.redirect());
        }
    }

    private boolean isCurrent(int node) {
        byte[] request = new Request(peers.cluster(), 0, new Request.LogRevision()).encode();
        return peers.call(node, request, TIMEOUT).answer() instanceof NodeAnswer.Value(long revision)
                && revision >= Request.LogRevision.CURRENT;
    }

    private boolean ask(int node) {
        try {
            if (isCurrent(node)) {
                current.add(node);
            } else {
                current.remove(node);
            }
        } catch (LeaseException _) {
            // Its last answer stands.
        }
        return current.contains(node);
    }
}
