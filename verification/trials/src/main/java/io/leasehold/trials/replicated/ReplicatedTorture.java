package io.leasehold.trials.replicated;

import com.google.common.base.Preconditions;
import io.leasehold.rig.Directories;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.trials.driver.Clients;
import io.leasehold.trials.driver.Harness;
import io.leasehold.trials.driver.Journal;
import io.leasehold.trials.driver.TrialDriver;
import io.leasehold.trials.driver.TrialProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Strikes a durable cluster once in each round while clients work, and checks after each what they were told. The first failure ends it.
public final class ReplicatedTorture implements Harness<Strike>, AutoCloseable {
    private static final Duration PACE = Duration.ofMillis(20);
    private static final int OPERATIONS_BEFORE_MAX = 6;

    private final Plan plan;
    private final Journal journal;
    private final TestCluster nodes;
    private final Consumer<String> progress;
    private final Report report;
    private final SplittableRandom random;
    /// The strikes to come. Each kind occurs once, and then the quick ones twice more.
    private final List<Strike> deck = new ArrayList<>();
    private List<Workload> workloads = List.of();
    private Clients clients = new Clients(List.of(), PACE, TestCluster.LONG);
    private String stage = "";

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

    /// Starts no process yet.
    ///
    /// @param root gets the nodes' files
    /// @param progress gets a line for each round
    public ReplicatedTorture(Plan plan, Path root, Journal journal, Consumer<String> progress) throws IOException {
        this.plan = plan;
        this.journal = journal;
        this.progress = progress;
        report = new Report(plan.seed());
        random = new SplittableRandom(plan.seed());
        nodes = DurableNodeMain.cluster(root, plan.replicas(), plan.mutant(), 1);
    }

    /// Runs it in a temporary directory, which stays if the cluster fails and is no mutant.
    ///
    /// @param progress gets a line for each round
    public static Report run(Plan plan, Consumer<String> progress) throws IOException {
        TrialProcess.muteWarnings();
        Path root = Files.createTempDirectory("leasehold-torture");
        Journal journal = Journal.fromNow();
        Report report;
        try (ReplicatedTorture torture = new ReplicatedTorture(plan, root, journal, progress)) {
            TrialDriver.run(torture, Stream.generate(() -> List.of(torture.draw())).limit(plan.rounds()).iterator(), journal);
            report = torture.report;
            report.failure = journal.failure().orElse(null);
        }
        if (report.hasPassed() || plan.mutant() != Mutant.NONE) {
            Directories.delete(root);
        } else {
            progress.accept("the data directories and logs of the nodes are in " + root);
        }
        return report;
    }

    /// A further client, which closes with the cluster.
    public Leasehold connect() {
        return nodes.connect();
    }

    @Override
    public void begin() throws IOException {
        if (plan.strikes().stream().anyMatch(Strike::needsDisks)) {
            nodes.onSimulatedDisks();
        }
        nodes.startAll().awaitFormed();
        workloads = List.of(new MapWorkload(nodes, plan.clients(), random.split(), report), new CounterWorkload(nodes, report),
                new QueueWorkload(nodes, report), new LockWorkload(nodes, report), new ObjectsWorkload(nodes, random.split()));
    }

    @Override
    public void carryOut(Strike strike) throws IOException, InterruptedException {
        int round = report.rounds + 1;
        stage = "round " + round + " of " + plan.rounds() + ": " + strike;
        clients = new Clients(workloads.stream().flatMap(workload -> workload.begin(round).stream()).toList(), PACE, TestCluster.LONG);
        clients.awaitProgress(random.nextInt(1, OPERATIONS_BEFORE_MAX));
        strike.carryOut(new Round(nodes, random.split(), clients, report, detail -> {
            stage += ", " + detail;
            journal.note(stage);
        }));
    }

    @Override
    public void recover(List<Strike> scene) throws IOException {
        Group.awaitWhole(nodes);
        clients.awaitProgress(Round.OPERATIONS_AFTER);
        clients.finish();
        workloads.forEach(Workload::check);
        report.rounds++;
        scene.forEach(strike -> report.strikes.merge(strike, 1, Integer::sum));
        for (int node : nodes.all()) {
            report.snapshots.addAll(StoredFile.SNAPSHOT.in(Group.directory(nodes.node(node), true)));
            report.segments.addAll(StoredFile.FULL_SEGMENT.in(Group.directory(nodes.node(node), true)));
            nodes.node(node).disk().medium().trim();
        }
        progress.accept(String.format(Locale.ROOT, "%6.1f s: passed %s", report.seconds(), stage));
    }

    @Override
    public void end() {
        workloads.forEach(Workload::checkAllRounds);
    }

    @Override
    public void close() {
        clients.close();
        nodes.killAll();
        nodes.close();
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
