package io.leasehold.benchmarks.command;

import static io.leasehold.benchmarks.command.ObjectWorkloads.PARALLEL;
import static io.leasehold.benchmarks.command.ObjectWorkloads.SERIAL;

import com.google.common.collect.Maps;
import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.JavaServer;
import io.leasehold.benchmarks.process.NativeServer;
import io.leasehold.benchmarks.process.Resources;
import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.report.Report;
import io.leasehold.benchmarks.subject.LeaseholdQuorum;
import io.leasehold.benchmarks.worker.Crowd;
import io.leasehold.benchmarks.workload.HashChains;
import io.leasehold.benchmarks.workload.HashChains.Step;
import io.leasehold.benchmarks.workload.ObjectWorkload;
import io.leasehold.benchmarks.workload.Quorum;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.ReplicatedObject;
import io.leasehold.testsupport.Jvm;
import io.leasehold.testsupport.Ports;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Progress;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Rounds;
import io.leasehold.testsupport.rounds.Trial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.HdrHistogram.Histogram;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Compares parallel with serial apply: their speed, and the state that they leave.
@Command(name = "objects", mixinStandardHelpOptions = true, showDefaultValues = true,
        description = "Blizzard's three workloads and long operations, applied serially, in parallel and by Redis, and the state after "
                + "kills and restarts")
public final class ObjectsCommand implements Callable<Integer> {
    private static final HashChains TYPE = new HashChains();
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    enum Part { WORKLOADS, CHAINS }

    @Option(names = "--parts", split = ",", paramLabel = "PART", description = "what to measure")
    private List<Part> parts = List.of(Part.values());

    @Option(names = "--items", paramLabel = "N", description = "the keys, vertices and articles of the workloads")
    private int items = 50_000;

    @Option(names = "--seed", paramLabel = "N", description = "determines their data")
    private long seed = 1;

    @Option(names = "--warm-up-seconds", paramLabel = "N", description = "how long each subject runs them before anything counts")
    private int warmUpSeconds = 12;

    @Option(names = "--check", description = "compare with the targets: exit status 1 if one falls short")
    private boolean checks;

    @Option(names = "--threads", paramLabel = "N", description = "on how many threads the parallel nodes apply")
    private int threads = Math.max(2, Runtime.getRuntime().availableProcessors());

    @Option(names = "--hashes", paramLabel = "N", description = "the work of a long operation; a short one hashes once")
    private int hashes = 200_000;

    @Option(names = "--steps", paramLabel = "N", description = "the long operations of each caller in a turn; ten times as many short ones")
    private int steps = 20;

    @Option(names = "--rounds", paramLabel = "N", description = "interleaved rounds that count, after one that does not")
    private int rounds = 5;

    @Override
    public Integer call() throws Exception {
        if (IntStream.of(threads, hashes, steps, rounds).anyMatch(number -> number < 1)
                || items < ObjectWorkload.TOP || warmUpSeconds < 0) {
            System.err.println("leasehold bench: counts must be at least 1, and the items " + ObjectWorkload.TOP);
            return CommandLine.ExitCode.USAGE;
        }
        System.out.printf("leasehold bench objects%n%s; %s callers, %s threads%n", RunOptions.describeMachine(), HashChains.CHAINS,
                threads);
        int status = !parts.contains(Part.WORKLOADS) ? CommandLine.ExitCode.OK : RunOptions.judge(
                new ObjectWorkloads(threads, items, seed, rounds, Duration.ofSeconds(warmUpSeconds)).measure(), checks, System.out);
        return !parts.contains(Part.CHAINS) || (compareSpeed() && compareAfterKills()) ? status : CommandLine.ExitCode.SOFTWARE;
    }

    /// Each object has one replica, since the replicas of one host would take each other's cores.
    private boolean compareSpeed() throws Exception {
        try (Resources resources = new Resources()) {
            Host host = resources.add(Host.create());
            Map<String, ReplicatedObject<Step, Long>> objects = new LinkedHashMap<>();
            for (String subject : List.of(SERIAL, PARALLEL)) {
                String address = NativeServer.LOOPBACK + ":" + Ports.unused();
                resources.add(JavaServer.start(subject, host, Jvm.of("io.leasehold.lease.NodeMain")
                        .options("--sun-misc-unsafe-memory-access=allow",
                                "-Dleasehold.objects.threads=" + (subject.equals(SERIAL) ? 1 : threads))
                        .arguments(List.of("--memory", "64m", "--data", host.directory().resolve(subject), "--node", 0, "--members",
                                address, "--until-stdin-closes"))));
                objects.put(subject, resources.add(Leasehold.connect(address)).object("chains", TYPE).timeout(TIMEOUT).replicas(1).open());
            }
            List<Trial> trials = new ArrayList<>();
            objects.forEach((subject, object) -> {
                trials.add(trial(subject, object, "short", "commuting", new Load(10 * steps, 1, 0)));
                trials.add(trial(subject, object, "long", "commuting", new Load(steps, hashes, 0)));
                trials.add(trial(subject, object, "long", "conflicting", new Load(steps, hashes, 1)));
            });
            // A turn has a fixed number of operations, so that both objects get the same ones.
            Results results = new Rounds(trials, rounds, new Progress(System.err)).run(Duration.ZERO, Duration.ofSeconds(1));
            new Report("objects", results).print(System.out, (subject, _) -> Optional.of(SERIAL).filter(_ -> subject.equals(PARALLEL)));
            return report("after the same operations", Maps.transformValues(objects, object -> object.apply(HashChains.DIGEST)));
        }
    }

    /// What each caller does to its own chain.
    ///
    /// @param conflictEvery one step in so many conflicts with all others; 0 for none
    private record Load(int steps, int hashes, int conflictEvery) {
        Measured run(int chain, Consumer<Step> target) {
            Histogram latencies = new Histogram(3);
            long start = System.nanoTime();
            for (int i = 0; i < steps; i++) {
                long before = System.nanoTime();
                target.accept(new Step(chain, i + 1, hashes, conflictEvery > 0 && (i + chain) % conflictEvery == 0));
                latencies.recordValue(System.nanoTime() - before);
            }
            return new Measured(steps, System.nanoTime() - start, latencies);
        }

        Measured runAll(Consumer<Step> target) throws Exception {
            return Measured.together(Crowd.all(
                    IntStream.range(0, HashChains.CHAINS).<Callable<Measured>>mapToObj(chain -> () -> run(chain, target)).toList()));
        }
    }

    private static Trial trial(String subject, ReplicatedObject<Step, Long> object, String length, String relation, Load load) {
        return new Trial(subject, Cell.of("object", length, relation), (_, sink) -> load.runAll(object::apply).report(true, sink));
    }

    /// Kills the leader of three parallel nodes halfway, and then all nodes, which replay their logs in parallel and again serially.
    private boolean compareAfterKills() throws Exception {
        Load load = new Load(2 * steps, 1000, 8);
        long[] local = TYPE.create();
        IntStream.range(0, HashChains.CHAINS).forEach(chain -> load.run(chain, step -> TYPE.apply(local, step)));
        Map<String, Long> digests = new LinkedHashMap<>(Map.of("serial, without nodes", TYPE.apply(local, HashChains.DIGEST)));
        try (Host host = Host.create(); LeaseholdQuorum nodes = new LeaseholdQuorum(host, 0, 0)) {
            nodes.applyOn(threads);
            ReplicationStage.startAll(nodes);
            nodes.awaitMembers();
            try (Leasehold client = Leasehold.connect(nodes.addresses())) {
                ReplicatedObject<Step, Long> object = client.object("chains", TYPE).timeout(TIMEOUT).replicas(Quorum.MEMBERS).open();
                ProcessHandle leader = ProcessHandle.of(nodes.pid(nodes.awaitLeader())).orElseThrow();
                AtomicLong untilKill = new AtomicLong((long) steps * HashChains.CHAINS);
                load.runAll(step -> {
                    object.apply(step);
                    if (untilKill.decrementAndGet() == 0) {
                        leader.destroyForcibly();
                    }
                });
                digests.put("parallel, leader killed", object.apply(HashChains.DIGEST));
                for (String replay : List.of(PARALLEL, SERIAL)) {
                    nodes.killAll();
                    nodes.applyOn(replay.equals(SERIAL) ? 1 : threads);
                    ReplicationStage.startAll(nodes);
                    digests.put(replay + ", all restarted", object.apply(HashChains.DIGEST));
                }
            }
        }
        return report("of three replicas", digests);
    }

    private static boolean report(String when, Map<String, Long> digests) {
        boolean isSame = Set.copyOf(digests.values()).size() == 1;
        System.out.printf("%nstate %s: %s%n", when, isSame ? "the same" : "DIFFERENT");
        digests.forEach((subject, digest) -> System.out.printf("  %016x  %s%n", digest, subject));
        return isSame;
    }
}
