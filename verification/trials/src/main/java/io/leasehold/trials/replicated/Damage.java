package io.leasehold.trials.replicated;

import io.leasehold.rig.TestCluster;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.random.RandomGenerator;

/// What happens to one file of a node while that is down.
///
/// The node has acknowledged writes that a minority lacks, and then meets only that minority. If it starts although it has forgotten
/// them, they are lost. If it refuses to start, it must say where the damage is, and is replaced.
enum Damage {
    LOST,
    SHORTENED,
    /// The file is as it was a while ago.
    STALE,
    FLIPPED;

    /// The catalogue has few entries, and is struck once in so many times.
    private static final int CATALOGUE_ODDS = 5;

    void strike(Round round) throws IOException, InterruptedException {
        TestCluster nodes = round.nodes();
        List<Integer> order = round.nodesFrom(round.random().nextBoolean());
        int victim = order.getFirst();
        Path group = Group.directory(nodes.node(victim), this == STALE || round.random().nextInt(CATALOGUE_ODDS) > 0);
        Map<Path, byte[]> earlier = this == STALE ? readBeforeElection(round.nodes(), group) : Map.of();
        List<Integer> behind = round.leaveBareMajority(order);
        nodes.kill(victim);
        nodes.network().separate(order.subList(1, 1 + behind.size()));

        Path file = choose(group, earlier, round.random());
        round.details().accept(nodes.node(victim).directory().relativize(file).toString());
        inflict(file, earlier, round);
        nodes.node(victim).disk().medium().syncAll();
        String line = nodes.node(victim).launch().readLine();
        if (!line.startsWith(DurableNodeMain.REFUSED)) {
            round.details().accept("it starts");
            round.report().harmlessDamages++;
            round.awaitWrites();
            nodes.network().heal();
            return;
        }
        round.details().accept("it refuses");
        round.report().refusals++;
        // The node cannot know the name of each file that it lacks, or which of two that disagree is wrong.
        if (!line.contains(file.toString()) && (this == FLIPPED || !line.contains(group.toString()))) {
            throw new AssertionError("node " + victim + " does not name " + file + ": " + line);
        }
        nodes.network().heal();
        round.replace(victim);
    }

    /// Copies the files, and then has the group elect a leader, so that the vote changes too.
    private static Map<Path, byte[]> readBeforeElection(TestCluster nodes, Path group) throws IOException {
        Map<Path, byte[]> copies = new HashMap<>();
        for (StoredFile kind : StoredFile.values()) {
            for (Path file : kind.in(group)) {
                try {
                    copies.put(file, Files.readAllBytes(file));
                } catch (NoSuchFileException _) {
                    // The node has just renamed or deleted it.
                }
            }
        }
        int leader = Group.awaitWhole(nodes);
        nodes.network().isolate(leader, false);
        Group.awaitDeposed(nodes, leader);
        nodes.network().heal();
        Group.awaitWhole(nodes);
        return copies;
    }

    /// Each kind of file has the same chance.
    private Path choose(Path group, Map<Path, byte[]> earlier, RandomGenerator random) throws IOException {
        List<Path> candidates = new ArrayList<>();
        for (StoredFile kind : StoredFile.values()) {
            List<Path> files = new ArrayList<>();
            for (Path file : kind.in(group)) {
                byte[] now = Files.readAllBytes(file);
                if (this == STALE ? !Arrays.equals(earlier.getOrDefault(file, now), now) : used(now) > 0) {
                    files.add(file);
                }
            }
            if (!files.isEmpty()) {
                candidates.add(files.get(random.nextInt(files.size())));
            }
        }
        return candidates.get(random.nextInt(candidates.size()));
    }

    private void inflict(Path file, Map<Path, byte[]> earlier, Round round) throws IOException {
        byte[] bytes = Files.readAllBytes(file);
        switch (this) {
            case LOST -> Files.delete(file);
            case STALE -> Files.write(file, Objects.requireNonNull(earlier.get(file)));
            case SHORTENED -> Files.write(file, Arrays.copyOf(bytes, position(bytes, round)));
            case FLIPPED -> flip(file, position(bytes, round), round.random());
        }
    }

    /// The first byte, any, or one near the end, where damage looks most like a torn write.
    private static int position(byte[] bytes, Round round) {
        int used = used(bytes);
        int[] positions = {0, round.random().nextInt(used), used - 1 - round.random().nextInt(Math.min(used, 1 << 16))};
        int position = positions[round.random().nextInt(positions.length)];
        round.details().accept("byte " + position + " of " + used);
        return position;
    }

    /// The length without the zeroes with which a segment is preallocated.
    private static int used(byte[] bytes) {
        int end = bytes.length;
        while (end > 0 && bytes[end - 1] == 0) {
            end--;
        }
        return end;
    }

    /// Inverts one bit of a byte in place.
    static void flip(Path file, long position, RandomGenerator random) throws IOException {
        try (RandomAccessFile open = new RandomAccessFile(file.toFile(), "rw")) {
            open.seek(position);
            int old = open.read();
            open.seek(position);
            open.write(old ^ (1 << random.nextInt(Byte.SIZE)));
        }
    }
}
