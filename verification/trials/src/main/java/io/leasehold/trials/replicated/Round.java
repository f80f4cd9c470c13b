package io.leasehold.trials.replicated;

import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import io.leasehold.trials.driver.Clients;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;

/// A whole cluster with clients at work, as a strike finds it.
///
/// @param details gets what the strike has chosen, for the line of the round
record Round(TestCluster nodes, RandomGenerator random, Clients clients, Report report, Consumer<String> details) {
    /// The first of them may have been acknowledged before the fault.
    static final int OPERATIONS_AFTER = 3;

    /// Returns when further writes have been acknowledged, as they must be while a majority works.
    void awaitWrites() {
        clients.awaitProgress(OPERATIONS_AFTER);
    }

    /// All nodes, beginning with the leader or with a follower.
    List<Integer> nodesFrom(boolean isLeader) {
        int count = nodes.all().length;
        int first = Group.awaitWhole(nodes) + (isLeader ? 0 : random.nextInt(1, count));
        int step = random.nextBoolean() ? 1 : count - 1;
        details.accept("node " + first % count + (isLeader ? " (leader)" : " (follower)"));
        return IntStream.range(0, count).mapToObj(place -> (first + place * step) % count).toList();
    }

    /// Chooses the leader or a follower.
    int victim(boolean isLeader) {
        return nodesFrom(isLeader).getFirst();
    }

    /// Cuts off as many of the last nodes as a majority can spare, so that each further write depends on each of the others.
    ///
    /// @return those that are cut off
    List<Integer> leaveBareMajority(List<Integer> order) {
        List<Integer> spare = order.subList(order.size() / 2 + 1, order.size());
        nodes.network().separate(spare);
        awaitWrites();
        return spare;
    }

    /// Returns when the pause is over.
    void pause(int node, Duration length) {
        nodes.node(node).child().pause(length);
        Await.until(TestCluster.LONG, "the pause is over", () -> !nodes.node(node).child().isPaused());
    }

    /// Removes a member, alive or dead, and adds a node with an empty directory in its place.
    void replace(int node) throws IOException {
        nodes.members().remove(node);
        wipe(node);
        add(node);
    }

    /// Waits until a member that was removed has stopped, and deletes its directory.
    void wipe(int node) throws IOException {
        nodes.awaitMembers("node " + node + " has left and stopped",
                list -> list.stream().noneMatch(member -> member.node() == node) && !nodes.node(node).child().isAlive());
        nodes.node(node).wipe();
    }

    /// Starts a node with an empty directory, and admits it.
    void add(int node) {
        nodes.node(node).launch();
        nodes.members().add(node, nodes.network().route(node, node).address());
    }

    /// Waits until so many calls have met the fault of a node's disk.
    void awaitHits(int node, int hits) {
        Await.until(TestCluster.LONG, "node " + node + " has met the fault of its disk", () -> nodes.node(node).disk().hits() >= hits);
    }

    /// Waits until a node has dropped the part of its log that a follower needs which has been cut off just now.
    void awaitPurge(int node) {
        Path group = Group.directory(nodes.node(node), true);
        awaitWrites();
        // Each segment that exists now begins before the follower's end, or a few entries after it.
        long last = StoredFile.lastSegmentStart(group);
        Await.until(TestCluster.LONG, "node " + node + " has purged its log", () -> StoredFile.firstSegmentStart(group) > last);
    }
}
