package io.leasehold.structures;

import com.google.common.base.Preconditions;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.Session;
import io.leasehold.lease.internal.names.Roster;
import io.leasehold.rdma.internal.shared.InternalApi;
import io.leasehold.structures.internal.map.Balancer;
import io.leasehold.structures.internal.retry.Retry;
import io.leasehold.structures.internal.retry.TimeLimit;
import io.leasehold.structures.internal.type.Opener;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;

/// Moves the partitions of a cluster's unreplicated maps, for the commands `rebalance` and `drain`. Either can be interrupted and repeated.
@InternalApi
public final class Partitions {
    private final Opener opener;
    private final Roster roster;
    private final Consumer<String> progress;

    private Partitions(Opener opener, Consumer<String> progress) {
        this.opener = opener;
        this.progress = progress;
        roster = opener.session().roster();
    }

    /// Works on the cluster of a client's nodes.
    ///
    /// @param progress gets a sentence for each step
    public static Partitions of(Leasehold client, Consumer<String> progress) {
        Session all = client.session().cluster();
        return new Partitions(new Opener(() -> all, client.opener.pacing(), client.opener.types()), progress);
    }

    /// Makes members of all nodes that the client has named, and gives each its share of each map.
    public void rebalance() {
        roster.admitAll();
        Balancer balancer = new Balancer(opener, progress);
        opener.session().nodes().stream().filter(node -> !balancer.responds(node))
                .forEach(node -> progress.accept("node " + node + " does not respond, so its partitions stay there"));
        balancer.balance();
    }

    /// Moves one partition, whatever that does to the balance. It does nothing if there is no such map.
    public void move(String map, int partition, int node) {
        new Balancer(opener, progress).place(map, partition, node);
    }

    /// Moves all partitions away from a node, and has clients forget it.
    ///
    /// @param discard whether to give up what cannot move, or all that the node holds if it is down
    /// @throws IllegalStateException if something would be lost otherwise, or no node would be left
    public void drain(int node, boolean discard) {
        roster.admitAll();
        List<Integer> members = opener.session().nodes();
        Preconditions.checkArgument(members.contains(node) || roster.hasLeft(node) || roster.registrars().contains(node),
                "the cluster has no node %s, only %s", node, members);
        if (opener.session().successor(Duration.ZERO).usage().stream().anyMatch(usage -> usage.node() == node)) {
            empty(node, discard);
        } else {
            Preconditions.checkState(discard || roster.hasLeft(node),
                    "node %s does not respond; start it, or give up what it holds without replicas by --discard", node);
        }
        Retry.Policy untilUnlocked = (failure, _) -> failure instanceof LeaseConflictException;
        opener.connected("removing node " + node, TimeLimit.DEFAULT, untilUnlocked, now -> {
            roster.remove(node, discard);
            return now;
        });
        Balancer rest = new Balancer(opener, progress);
        if (discard) {
            rest.replaceLost(node);
        }
    }

    private void empty(int node, boolean discard) {
        requireMovable(new Balancer(opener, progress), node, discard);
        roster.retire(node);
        // Clients may have put more there until now.
        Balancer balancer = new Balancer(opener, progress);
        requireMovable(balancer, node, discard);
        balancer.empty(node);
    }

    private static void requireMovable(Balancer balancer, int node, boolean discard) {
        Preconditions.checkState(balancer.responds(node), "node %s has stopped responding; try again", node);
        Preconditions.checkState(balancer.targets().stream().anyMatch(other -> other != node), "no other node could replace node %s", node);
        Preconditions.checkState(discard || balancer.immovable(node).isEmpty(), "node %s holds %s, and only partitioned maps and replicated"
                + " structures can move. Dump and destroy those, and restore them afterwards; or give them up by --discard", node,
                balancer.immovable(node));
    }
}
