package io.leasehold.structures.internal.client.cluster;

import com.google.common.collect.Maps;
import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.replicated.protocol.Decoder;
import io.leasehold.structures.internal.replicated.protocol.Layout;
import io.leasehold.structures.internal.replicated.protocol.MemoryDivision;
import io.leasehold.structures.internal.replicated.protocol.NodeAnswer;
import io.leasehold.structures.internal.replicated.protocol.Request;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Asks a node how it is.
public final class HealthProbe {
    private HealthProbe() {
    }

    /// A node of 0.2.0 knows of no trouble.
    ///
    /// @return empty if it does not respond within about `timeout`
    public static Optional<NodeAnswer.Health> of(Peers peers, int node, Duration timeout) {
        return ask(peers, node, timeout).map(answer -> answer instanceof NodeAnswer.Health health ? health : NodeAnswer.Health.WELL);
    }

    /// The members that run 0.2.0, or may because they do not respond. One that has never run does not count.
    public static List<Integer> mayBeEarlier(Peers peers, Layout layout, Duration timeout) {
        Map<Layout.Member, CompletableFuture<Boolean>> asked = Maps.toMap(layout.members(), member -> CompletableFuture.supplyAsync(
                () -> ask(peers, member.node(), timeout).map(answer -> !(answer instanceof NodeAnswer.Health))
                        .orElse(member.directory() != 0),
                Threads.upkeep("leasehold-peers")::start));
        return Maps.filterValues(asked, CompletableFuture::join).keySet().stream().map(Layout.Member::node).toList();
    }

    /// Whether a node responds, and is of 0.2.0.
    public static boolean areUnknownTo(Peers peers, int node, Duration timeout) {
        return ask(peers, node, timeout).filter(NodeAnswer.Invalid.class::isInstance).isPresent();
    }

    /// Says for each of the nodes that respond whether it is of a later release than 0.2.0.
    public static Map<Integer, Boolean> upgraded(Peers peers, List<Integer> nodes, Duration timeout) {
        Map<Integer, Boolean> found = new TreeMap<>();
        nodes.forEach(node -> ask(peers, node, timeout).ifPresent(answer -> found.put(node, answer instanceof NodeAnswer.Health)));
        return found;
    }

    /// Empty if the node does not respond, or is of 0.5.0 or earlier.
    public static Optional<MemoryDivision> memoryOf(Peers peers, int node, Duration timeout) {
        return ask(peers, node, new Request.MemoryShares(), timeout).orElse(null) instanceof NodeAnswer.Data(byte[] bytes)
                ? Optional.of(Decoder.read(bytes, MemoryDivision::decode)) : Optional.empty();
    }

    private static Optional<NodeAnswer> ask(Peers peers, int node, Duration timeout) {
        return ask(peers, node, new Request.Checkup(), timeout);
    }

    private static Optional<NodeAnswer> ask(Peers peers, int node, Request.Body question, Duration timeout) {
        try {
            return Optional.of(peers.call(node, new Request(peers.cluster(), 0, question).encode(), timeout).answer());
        } catch (LeaseException _) {
            return Optional.empty();
        }
    }
}
