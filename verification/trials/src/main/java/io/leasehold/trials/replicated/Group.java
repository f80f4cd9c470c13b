package io.leasehold.trials.replicated;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.TestNode;
import io.leasehold.structures.Members;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/// The Raft group of the tortured structures, which has a replica on each node.
final class Group {
    static final int NUMBER = 1;
    /// A replica that is fewer entries behind has caught up, since writes go on.
    private static final int LAG_MAX = 50;

    private Group() {
    }

    /// The directory of a node's replica of the group, or else of the catalogue.
    static Path directory(TestNode node, boolean ofStructures) {
        return node.directory().resolve("groups").resolve(new UUID(1, ofStructures ? NUMBER : 0).toString());
    }

    /// Waits until all nodes are voters of the catalogue, of this group and of any other, and follow their leaders. Returns its leader.
    static int awaitWhole(TestCluster nodes) {
        int count = nodes.all().length;
        return leader(nodes.awaitMembers("all replicas have caught up", list -> list.size() == count && leader(list) >= 0
                && list.stream().allMatch(member -> member.state() == Members.State.ACTIVE && member.replicas().size() > NUMBER
                        && member.replicas().size() == list.getFirst().replicas().size()
                        && member.replicas().stream()
                                .allMatch(one -> one.voters().size() == count && one.leader() >= 0 && one.lag() < LAG_MAX))));
    }

    /// Waits until another node than this one leads.
    static void awaitDeposed(TestCluster nodes, int node) {
        nodes.awaitMembers("node " + node + " is deposed", list -> leader(list) >= 0 && leader(list) != node);
    }

    /// Repeats a call that has found no leader in time, and returns its result.
    static <T> T repeat(String goal, Supplier<T> call) {
        return Replicas.poll(call, e -> e instanceof NodeUnavailableException || e instanceof OutcomeUnknownException, goal, _ -> true);
    }

    /// Whom a node takes for the leader: -1 if it knows of none, and empty if it does not say.
    static Optional<Integer> leaderAt(List<Members.Member> list, int node) {
        return Optional.ofNullable(Replicas.of(list, NUMBER).get(node)).map(Members.Replica::leader);
    }

    static int leader(List<Members.Member> list) {
        return Replicas.leader(list, NUMBER);
    }
}
