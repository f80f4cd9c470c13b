package io.leasehold.trials.replicated;

import io.leasehold.testkit.Await;
import io.leasehold.trials.disk.Disk;
import io.leasehold.trials.disk.Loss;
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
        round.nodes().disk(victim).slowDown(Duration.ofMillis(millis));
        round.awaitHits(victim, SLOW_SYNCS);
        round.awaitWrites();
        round.nodes().disk(victim).heal();
    }

    /// The others must serve meanwhile.
    static void hang(Round round, boolean hitsLeader) {
        int victim = round.victim(hitsLeader);
        round.nodes().disk(victim).hangAfter(0);
        round.awaitHits(victim, 1);
        round.nodes().awaitDeposed(victim);
        round.awaitWrites();
        round.nodes().disk(victim).heal();
    }

    /// The node must end by itself, and start when its disk is well again.
    static void fail(Round round, Consumer<Disk> fault) throws IOException {
        Nodes nodes = round.nodes();
        int victim = round.victim(round.random().nextBoolean());
        fault.accept(nodes.disk(victim));
        round.awaitHits(victim, 1);
        Await.until(Nodes.HANG, "node " + victim + " has ended by itself", () -> !nodes.child(victim).isAlive());
        round.awaitWrites();
        nodes.disk(victim).heal();
        if (round.random().nextBoolean()) {
            round.details().accept("its host is reset");
            nodes.disk(victim).medium().losePower(Loss.partial(round.random()));
        }
        nodes.restart(List.of(victim));
    }

    /// The follower must catch up, and the leader must get rid of the damaged file.
    static void flipSnapshot(Round round) throws IOException {
        Nodes nodes = round.nodes();
        List<Integer> order = round.nodesFrom(true);
        nodes.network().isolate(order.getLast(), false);
        round.awaitPurge(order.getFirst());
        Path file = StoredFile.SNAPSHOT.newestIn(nodes.groupDirectory(order.getFirst(), true));
        Damage.flip(file, round.random().nextLong(Files.size(file)), round.random());
        byte[] damaged = Files.readAllBytes(file);
        nodes.network().heal();
        nodes.awaitWhole();
        Await.until(Nodes.HANG, file + " is rewritten or gone", () -> !holds(file, damaged));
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
