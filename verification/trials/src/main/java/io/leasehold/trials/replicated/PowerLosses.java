package io.leasehold.trials.replicated;

import com.google.common.primitives.Ints;
import io.leasehold.rig.TestCluster;
import io.leasehold.rig.disk.Loss;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.time.Duration;
import java.util.List;

/// The strikes in which all nodes lose power at once. Each node must start afterwards.
final class PowerLosses {
    /// One disk in so many keeps nothing that was not synced.
    private static final int TOTAL_LOSS_ODDS = 3;
    private static final int SYNCS_SPARED_MAX = 12;
    private static final int RESETS = 3;
    /// Time for the leader to connect again and repeat its append, but not to miss its majority.
    private static final Duration BETWEEN_RESETS = Duration.ofMillis(200);

    private PowerLosses() {
    }

    /// No node has a copy to spare of the last writes.
    static void atOnce(Round round) throws IOException, InterruptedException {
        List<Integer> order = round.nodesFrom(true);
        round.leaveBareMajority(order);
        cutAndRestart(round, order, false);
    }

    static void inSync(Round round) throws IOException, InterruptedException {
        List<Integer> order = round.nodesFrom(true);
        order.forEach(node -> round.nodes().node(node).disk().hangAfter(round.random().nextInt(SYNCS_SPARED_MAX)));
        awaitMajorityOrLeaderHung(round, order);
        cutAndRestart(round, order, false);
    }

    static void inRename(Round round) throws IOException, InterruptedException {
        List<Integer> order = round.nodesFrom(true);
        order.forEach(node -> round.nodes().node(node).disk().hangDirectories());
        awaitMajorityOrLeaderHung(round, order);
        cutAndRestart(round, order, false);
    }

    /// A follower is writing many entries with one sync, or is taking over a snapshot.
    static void inCatchUp(Round round) throws IOException, InterruptedException {
        TestCluster nodes = round.nodes();
        List<Integer> order = round.nodesFrom(true);
        int follower = order.getLast();
        nodes.network().isolate(follower, false);
        if (round.random().nextBoolean()) {
            round.details().accept("by a snapshot");
            round.awaitPurge(order.getFirst());
            nodes.node(follower).disk().hangAfter(round.random().nextInt(SYNCS_SPARED_MAX));
        } else {
            round.awaitWrites();
            nodes.node(follower).disk().hangAfter(0);
        }
        nodes.network().heal();
        round.awaitHits(follower, 1);
        cutAndRestart(round, order, false);
    }

    /// Each write needs the sync of a follower, which hangs, so no write may be acknowledged however often the leader sends it.
    static void afterReset(Round round) throws IOException, InterruptedException {
        TestCluster nodes = round.nodes();
        List<Integer> order = round.nodesFrom(true);
        List<Integer> followers = order.subList(1, order.size() - round.leaveBareMajority(order).size());
        followers.forEach(node -> nodes.node(node).disk().hangAfter(0));
        round.awaitHits(followers.getFirst(), 1);
        for (int reset = 0; reset < RESETS; reset++) {
            followers.forEach(node -> nodes.network().reset(order.getFirst(), node));
            // A sound cluster shows nothing that could be waited for.
            Thread.sleep(BETWEEN_RESETS);
        }
        cutAndRestart(round, order, true);
    }

    static void twice(Round round) throws IOException, InterruptedException {
        TestCluster nodes = round.nodes();
        List<Integer> order = round.nodesFrom(true);
        cut(round, false);
        for (int node : order) {
            nodes.node(node).disk().hangAfter(round.random().nextInt(2 * SYNCS_SPARED_MAX));
            nodes.node(node).launch();
        }
        Await.until(TestCluster.LONG, "a sync hangs", () -> order.stream().anyMatch(node -> nodes.node(node).disk().hits() > 0
                || !nodes.node(node).child().isAlive()));
        cutAndRestart(round, order, false);
    }

    /// No further write may come after either, so the other nodes may have nothing more to sync.
    private static void awaitMajorityOrLeaderHung(Round round, List<Integer> order) {
        Await.until(TestCluster.LONG, "syncs hang", () -> round.nodes().node(order.getFirst()).disk().hits() > 0
                || 2 * order.stream().filter(node -> round.nodes().node(node).disk().hits() > 0).count() >= order.size());
    }

    private static void cut(Round round, boolean isTotal) throws IOException, InterruptedException {
        TestCluster nodes = round.nodes();
        nodes.killAll();
        for (int node : nodes.all()) {
            nodes.node(node).disk().heal();
            nodes.node(node).disk().medium()
                    .losePower(isTotal || round.random().nextInt(TOTAL_LOSS_ODDS) == 0 ? Loss.TOTAL : Loss.partial(round.random()));
        }
        nodes.network().heal();
    }

    /// The old leader comes back last, when the others have written over whatever only it had.
    private static void cutAndRestart(Round round, List<Integer> order, boolean isTotal) throws IOException, InterruptedException {
        cut(round, isTotal);
        round.nodes().network().isolate(order.getFirst(), false);
        round.nodes().start(Ints.toArray(order));
        round.awaitWrites();
        round.nodes().network().heal();
    }
}
