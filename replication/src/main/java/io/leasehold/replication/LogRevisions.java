package io.leasehold.replication;

import io.leasehold.lease.LeaseException;
import io.leasehold.structures.internal.client.cluster.Peers;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Request;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Knows which members can apply the operations that came after 0.5.0. A leader logs none of those before all can. Thread-safe.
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

    private boolean ask(int node) {
        try {
            byte[] request = new Request(peers.cluster(), 0, new Request.LogRevision()).encode();
            if (peers.call(node, request, TIMEOUT).answer() instanceof NodeAnswer.Value(long revision)
                    && revision >= Request.LogRevision.CURRENT) {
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
