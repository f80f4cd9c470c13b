package io.leasehold.trials.rehearsal;

import com.google.common.base.Preconditions;
import com.google.common.base.Verify;
import io.leasehold.rig.Replicas;
import io.leasehold.trials.driver.Fault;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/// Plans that kill and pause processes in quick succession. Survivors must not wait long, and in the end the node must hold exactly what
/// it held at first. Each bout is a run with a node of its own.
///
/// @param rounds how many processes are struck
/// @param seed chooses who is struck, how and when; what that process is doing then is up to the machine
/// @param waitMax how long a survivor may wait for each client that was struck
public record Torture(int rounds, int roundsPerBout, int clients, long seed, Fault fault, Duration waitMax) {
    /// The term of a structure's leases, and here also that of a session.
    public static final Duration LEASE = Duration.ofSeconds(1);
    /// As many as one history can hold.
    public static final int ROUNDS_PER_BOUT = 50;
    static final int CLIENTS_MIN = 4;
    private static final int CLIENTS_MAX = 100;
    private static final int NODE_MEBIBYTES = 512;

    /// Checks the numbers. The message of a refusal begins with the name of the wrong one.
    public Torture {
        Preconditions.checkArgument(rounds >= 1, "rounds %s is less than 1", rounds);
        Preconditions.checkArgument(clients >= CLIENTS_MIN && clients <= CLIENTS_MAX, "clients %s is outside %s to %s", clients,
                CLIENTS_MIN, CLIENTS_MAX);
    }

    /// Runs the bouts until one fails, and returns what went wrong.
    ///
    /// @param progress gets a line for each step
    public Optional<String> run(Path root, Consumer<String> progress) throws IOException {
        progress.accept("torture with seed " + seed + ": " + rounds + " rounds, " + clients + " clients");
        RandomGenerator random = new SplittableRandom(seed);
        Optional<String> failure = Optional.empty();
        for (int bout = 0; (long) bout * roundsPerBout < rounds && failure.isEmpty(); bout++) {
            failure = runBout(Math.min(roundsPerBout, rounds - bout * roundsPerBout), bout % 2 == 1, random, root, progress);
        }
        return failure;
    }

    Optional<String> runBout(int count, boolean killsNode, RandomGenerator random, Path root, Consumer<String> progress)
            throws IOException {
        List<Plan.Structure> structures = Stream.of(HistoryShape.TINY_MAP, HistoryShape.TINY_QUEUE, HistoryShape.TINY_JOBS)
                .map(shape -> shape.structure(0, random.nextLong())).toList();
        Crew.Terms terms = new Crew.Terms(clients, LEASE, Duration.ZERO, killsNode, fault, crew -> audit(crew, progress));
        Plan plan = new Plan(seed, Plan.Deployment.withCrew(NODE_MEBIBYTES, terms), structures, drawScenes(count, killsNode, random));
        return Rehearsal.run(plan, root, new Coverage(), progress);
    }

    /// One round pauses the node, and three in ten of the others kill a client. A scene strikes one client or two.
    private static List<List<Plan.Step>> drawScenes(int count, boolean killsNode, RandomGenerator random) {
        List<Plan.Step> strikes = new ArrayList<>();
        for (int round = 0; round < count - (killsNode ? 2 : 1); round++) {
            strikes.add(round * 3 % 10 < 3 ? new Plan.Step(Action.KILL_CLIENT, random.nextLong()) : drawPause(Action.PAUSE_CLIENT, random));
        }
        Collections.shuffle(strikes, random);
        List<List<Plan.Step>> scenes = new ArrayList<>();
        for (int from = 0; from < strikes.size(); from += scenes.getLast().size()) {
            scenes.add(strikes.subList(from, Math.min(strikes.size(), from + random.nextInt(1, 3))));
        }
        if (count > 1 || !killsNode) {
            scenes.add(random.nextInt(scenes.size() + 1), List.of(drawPause(Action.PAUSE, random)));
        }
        // It comes early, since it also wipes out what the strikes before it have lost or left behind.
        if (killsNode) {
            scenes.add(scenes.size() / 10, List.of(new Plan.Step(Action.KILL, random.nextLong(), Duration.ZERO)));
        }
        return scenes;
    }

    /// Half of the pauses last for any time up to two terms, and the others a little longer, so some processes are back in time.
    private static Plan.Step drawPause(Action action, RandomGenerator random) {
        long twice = 2 * LEASE.toMillis();
        long millis = random.nextBoolean() ? twice + random.nextInt(200) : random.nextLong(1, twice);
        return new Plan.Step(action, random.nextLong(), Duration.ofMillis(millis));
    }

    private Runnable audit(Crew crew, Consumer<String> progress) {
        String atFirst = crew.node().ask("");
        return () -> {
            long longestNanos = crew.waits.longestNanos();
            String wait = "a survivor has waited " + Span.seconds(longestNanos) + " s for each client that was struck";
            Verify.verify(longestNanos <= waitMax.toNanos(), "%s, which is longer than a lease lasts", wait);
            crew.close();
            crew.repairs.destroy(_ -> fault != Fault.LEAK);
            crew.repairs.observer.close();
            Replicas.poll(() -> crew.node().ask(""), _ -> false, "the node holds only its first " + atFirst, atFirst::equals);
            progress.accept("the node holds what it held at first; at most, " + wait);
        };
    }
}
