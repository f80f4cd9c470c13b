package io.leasehold.trials.replicated;

import com.google.common.base.Preconditions;
import com.google.common.base.Throwables;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Stream;

/// Strikes a durable cluster once in each round while clients work, and checks after each what they were told. The first failure ends it.
public final class ReplicatedTorture {
    private static final int OPERATIONS_BEFORE_MAX = 6;
    private static final int ROUNDS_WORTH_A_CACHE = 15;
    // The JDK forgets the level of a logger that nobody refers to.
    private static final Logger CLIENT_LOG = Logger.getLogger("io.leasehold");

    private final Plan plan;
    private final Consumer<String> progress;
    private final Report report;
    private final SplittableRandom random;
    /// The strikes to come. Each kind occurs once, and then the quick ones twice more.
    private final List<Strike> deck = new ArrayList<>();
    private String stage = "the start";

    /// What to do.
    ///
    /// @param replicas how many nodes there are, each with a replica of every structure
    /// @param clients how many work on the map; the counter, the queue and the lock have two more each
    /// @param seed chooses the strikes and the operations
    /// @param strikes the kinds to draw from
    public record Plan(int replicas, int rounds, int clients, long seed, Mutant mutant, Set<Strike> strikes) {
        /// Checks the numbers.
        public Plan {
            Preconditions.checkArgument(replicas >= 3, "replicas must be at least 3, so that a majority outlives a fault");
            Preconditions.checkArgument(rounds >= 1, "rounds must be at least 1");
            Preconditions.checkArgument(clients >= 4, "clients must be at least 4");
            Preconditions.checkArgument(!strikes.isEmpty(), "strikes must name at least one");
        }
    }

    private ReplicatedTorture(Plan plan, Consumer<String> progress) {
        this.plan = plan;
        this.progress = progress;
        report = new Report(plan.seed());
        random = new SplittableRandom(plan.seed());
    }

    /// Runs it in a temporary directory, which stays if the cluster fails and is no mutant.
    ///
    /// @param progress gets a line for each round
    public static Report run(Plan plan, Consumer<String> progress) throws IOException, InterruptedException {
        // Each client would report each connection that it loses and regains.
        CLIENT_LOG.setLevel(Level.SEVERE);
        ReplicatedTorture torture = new ReplicatedTorture(plan, progress);
        Path root = Files.createTempDirectory("leasehold-torture");
        try (Nodes nodes = new Nodes(root, plan.replicas(), plan.mutant(), 1)) {
            if (plan.strikes().stream().anyMatch(Strike::needsDisks)) {
                nodes.simulateDisks();
            }
            nodes.form();
            torture.strike(nodes);
        } catch (RuntimeException | AssertionError e) {
            torture.report.failure = "in " + torture.stage + ":\n" + Throwables.getStackTraceAsString(e);
        }
        if (torture.report.hasPassed() || plan.mutant() != Mutant.NONE) {
            MoreFiles.deleteRecursively(root, RecursiveDeleteOption.ALLOW_INSECURE);
        } else {
            progress.accept("the data directories and logs of the nodes are in " + root);
        }
        return torture.report;
    }

    private void strike(Nodes nodes) throws IOException, InterruptedException {
        MapWorkload map = new MapWorkload(nodes, plan.clients(), random.split(), report);
        List<Workload> workloads = List.of(map, new CounterWorkload(nodes, report), new QueueWorkload(nodes, report),
                new LockWorkload(nodes, report), new ObjectsWorkload(nodes, random.split()));
        while (report.rounds < plan.rounds()) {
            int round = report.rounds + 1;
            Strike strike = draw();
            stage = "round " + round + " of " + plan.rounds() + ": " + strike;
            try (Clients clients = new Clients(workloads.stream().flatMap(workload -> workload.begin(round).stream()).toList())) {
                clients.awaitProgress(random.nextInt(1, OPERATIONS_BEFORE_MAX));
                if (round == 1 && plan.rounds() >= ROUNDS_WORTH_A_CACHE) {
                    nodes.cacheClasses();
                }
                strike.carryOut(new Round(nodes, random.split(), clients, report, detail -> stage += ", " + detail));
                nodes.awaitWhole();
                clients.awaitProgress(Round.OPERATIONS_AFTER);
                clients.finish();
            }
            workloads.forEach(Workload::check);
            report.rounds = round;
            report.strikes.merge(strike, 1, Integer::sum);
            for (int node : nodes.all()) {
                report.snapshots.addAll(StoredFile.SNAPSHOT.in(nodes.groupDirectory(node, true)));
                report.segments.addAll(StoredFile.FULL_SEGMENT.in(nodes.groupDirectory(node, true)));
                nodes.disk(node).medium().trim();
            }
            progress.accept(String.format(Locale.ROOT, "%6.1f s: passed %s", report.seconds(), stage));
        }
        stage = "the last check of all keys";
        map.checkAllRounds();
    }

    private Strike draw() {
        if (deck.isEmpty()) {
            deal(plan.strikes().stream());
            deal(plan.strikes().stream().filter(Strike::isQuick).flatMap(quick -> Stream.of(quick, quick)));
        }
        return deck.removeFirst();
    }

    private void deal(Stream<Strike> kinds) {
        List<Strike> shuffled = new ArrayList<>(kinds.sorted().toList());
        Collections.shuffle(shuffled, random);
        deck.addAll(shuffled);
    }
}
