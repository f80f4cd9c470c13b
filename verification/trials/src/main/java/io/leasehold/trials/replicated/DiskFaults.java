package io.leasehold.trials.replicated;

import io.leasehold.rig.TestCluster;
import io.leasehold.rig.disk.Disk;
import io.leasehold.rig.disk.Loss;
import io.leasehold.testkit.Await;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/// The strikes at the disk of one running node.
final class DiskFaults {
    /// The longest are longer than the election timeout.
    private static final int DELAY_MILLIS_MIN = 20;
    private static final int DELAY_MILLIS_MAX = 700;
    private static final int SLOW_SYNCS = 3;

    private DiskFaults() {
    }

    static void slowDown(Round round) {
        int victim = round.victim(round.random().nextBoolean());
        int millis = round.random().nextInt(DELAY_MILLIS_MIN, DELAY_MILLIS_MAX);
        round.details().accept(millis + " ms");
        round.nodes().node(victim).disk().slowDown(Duration.ofMillis(millis));
        round.awaitHits(victim, SLOW_SYNCS);
        round.awaitWrites();
        round.nodes().node(victim).disk().heal();
    }

    /// The others must serve meanwhile.
    static void hang(Round round, boolean hitsLeader) {
        int victim = round.victim(hitsLeader);
        round.nodes().node(victim).disk().hangAfter(0);
        round.awaitHits(victim, 1);
        Group.awaitDeposed(round.nodes(), victim);
        round.awaitWrites();
        round.nodes().node(victim).disk().heal();
    }

    /// The node must end by itself, and start when its disk is well again.
    static void fail(Round round, Consumer<Disk> fault) throws IOException {
        TestCluster nodes = round.nodes();
        int victim = round.victim(round.random().nextBoolean());
        fault.accept(nodes.node(victim).disk());
        round.awaitHits(victim, 1);
        Await.until(TestCluster.LONG, "node " + victim + " has ended by itself", () -> !nodes.node(victim).child().isAlive());
        round.awaitWrites();
        nodes.node(victim).disk().heal();
        if (round.random().nextBoolean()) {
            round.details().accept("its host is reset");
            nodes.node(victim).disk().medium().losePower(Loss.partial(round.random()));
        }
        nodes.start(victim);
    }

    /// The follower must catch up, and the leader must get rid of the damaged file.
    static void flipSnapshot(Round round) throws IOException {
        TestCluster nodes = round.nodes();
        List<Integer> order = round.nodesFrom(true);
        nodes.network().isolate(order.getLast(), false);
        round.awaitPurge(order.getFirst());
        Path file = StoredFile.SNAPSHOT.newestIn(Group.directory(nodes.node(order.getFirst()), true));
        Damage.flip(file, round.random().nextLong(Files.size(file)), round.random());
        byte[] damaged = Files.readAllBytes(file);
        nodes.network().heal();
        Group.awaitWhole(nodes);
        Await.until(TestCluster.LONG, file + " is rewritten or gone", () -> !holds(file, damaged));
    }

    private static boolean holds(Path file, byte[] bytes) {
        try {
            return Arrays.equals(Files.readAllBytes(file), bytes);
        } catch (NoSuchFileException _) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
