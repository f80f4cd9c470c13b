package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.command.EverydaySubject.Conditions;
import io.leasehold.benchmarks.command.EverydaySubject.Running;
import io.leasehold.benchmarks.process.Build;
import io.leasehold.benchmarks.process.BusyCores;
import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.Resources;
import io.leasehold.benchmarks.report.EverydayReport;
import io.leasehold.benchmarks.subject.Peer;
import io.leasehold.benchmarks.subject.TlsFiles;
import io.leasehold.benchmarks.worker.RunColdStart;
import io.leasehold.benchmarks.worker.RunEveryday;
import io.leasehold.benchmarks.workload.EverydayRow;
import io.leasehold.rdma.Link;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Rounds;
import io.leasehold.testsupport.rounds.Trial;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Measures Leasehold as an ordinary application uses it, beside Redis. Each subject has a server process and a client process, and the
/// subjects take turns.
@Command(name = "everyday", mixinStandardHelpOptions = true, showDefaultValues = true,
        description = "default options, blocking calls, many threads and no pinning, beside Redis through a Jedis pool")
public final class EverydayCommand implements Callable<Integer> {
    private static final int NODES_MAX = 16;
    private static final int COLD_SECONDS = 3;
    /// At 1,000 operations a second, a usual turn would have too few for a percentile.
    private static final int TURNS_PER_PACED_TURN = 3;

    @Option(names = "--rows", split = ",", paramLabel = "ROW", description = "the workloads; LOAD always runs")
    private List<EverydayRow> rows = List.of(EverydayRow.values());

    @Option(names = "--links", split = ",", paramLabel = "LINK", description = "Leasehold's links; LOCAL is a node in the client's JVM")
    private List<Link> links = List.of(Link.SHARED_MEMORY, Link.TCP);

    @Option(names = "--rivals", description = "also measure Redis through Lettuce and Redisson, Hazelcast and Chronicle Map")
    private boolean hasRivals;

    @Option(names = "--beside", paramLabel = "FOLDER", description = "also measure the build whose archive is unpacked there")
    private @Nullable Path otherArchive;

    @Option(names = "--nodes", paramLabel = "N", description = "several form an unreplicated cluster, and leave shared memory out")
    private int nodes = 1;

    @Option(names = "--keys", paramLabel = "N", description = "how many keys the map has")
    private int keys = 300_000;

    @Option(names = "--first-puts", paramLabel = "N", description = "how many puts a new JVM makes")
    private int firstPuts = 50_000;

    @Option(names = "--value-bytes", paramLabel = "N", description = "the length of a value")
    private int valueBytes = 100;

    @Option(names = "--round-trip-micros", paramLabel = "N", description = "a delay that a relay adds to TCP; leaves shared memory out")
    private int roundTripMicros;

    @Option(names = "--tls", description = "compare TCP and Redis with and without TLS; leaves shared memory out")
    private boolean comparesTls;

    @Option(names = "--turns", paramLabel = "N", description = "measured turns of each subject in each workload")
    private int turns = 5;
    @Option(names = "--warm-up-turns", paramLabel = "N", description = "turns before those, in which the JIT compiles the workload")
    private int warmUpTurns = 3;

    @Option(names = "--turn-millis", paramLabel = "N", description = "the length of a turn")
    private int turnMillis = 1000;

    @Option(names = "--cold-seconds", paramLabel = "N", description = "how long new JVMs run first, shown second by second; 0 skips it")
    private int coldSeconds = 8;

    @Option(names = "--starts", paramLabel = "N", description = "how often new JVMs start for the rows CONNECT and COLD_MIXED")
    private int starts = 1;

    @Option(names = "--rest-seconds", paramLabel = "N", description = "how long a client idles for the row AFTER_REST")
    private int restSeconds = 6;

    @Option(names = "--plot", paramLabel = "FILE", description = "write the ratios to this PNG file")
    private @Nullable Path plot;

    @Option(names = "--check", description = "compare with the targets: exit status 1 if one falls short")
    private boolean checks;

    @Override
    public Integer call() throws Exception {
        String misuse = misuse();
        if (misuse != null) {
            System.err.println("leasehold bench: " + misuse);
            return CommandLine.ExitCode.USAGE;
        }
        System.out.printf(Locale.ROOT, "leasehold bench everyday%n%s; provider soft; %,d keys, values of %,d B, added round trip %d µs%n",
                RunOptions.describeMachine(), keys, valueBytes, roundTripMicros);
        Results results = new Results();
        EverydayReport report = new EverydayReport(results);
        List<EverydayRow> chosen = Stream.of(EverydayRow.values()).filter(row -> rows.contains(row) || row == EverydayRow.LOAD
                || row == EverydayRow.CONNECT).filter(row -> row != EverydayRow.COLD_MIXED || coldSeconds > 0).toList();
        List<EverydaySubject> subjects;
        try (Resources resources = new Resources()) {
            subjects = subjects(resources);
            if (coldSeconds > 0) {
                measureStarts(subjects, results);
            }
            List<Running> running = new ArrayList<>();
            for (EverydaySubject subject : subjects) {
                running.add(start(subject, resources, results));
                System.out.printf(Locale.ROOT, "connect and first put, %s: %,.0f ms%n", subject.name(),
                        1e3 / results.median(subject.name(), cellOf(EverydayRow.CONNECT), Metric.RATE));
            }
            System.out.println(EverydayReport.header());
            for (EverydayRow row : chosen) {
                if (!row.startsProcesses()) {
                    measure(row, running, results);
                }
                EverydayTargets.linesOf(row).forEach(line -> report.describe(line).forEach(System.out::println));
            }
        }
        EverydayTargets targets = new EverydayTargets(report, chosen, nodes, System.out);
        if (plot != null && subjects.getFirst().name().equals(EverydayReport.BASELINE)) {
            report.plot(plot, chosen.stream().flatMap(row -> EverydayTargets.linesOf(row).stream()).toList(),
                    subjects.stream().filter(subject -> subject.link() != null).map(EverydaySubject::name).toList());
        }
        return RunOptions.judge(comparesTls ? targets.ofTls() : targets.of(subjects), checks, System.out);
    }

    private @Nullable String misuse() {
        if (IntStream.of(keys, firstPuts, turns, turnMillis, starts).anyMatch(number -> number < 1) || valueBytes < Integer.BYTES
                || IntStream.of(roundTripMicros, warmUpTurns, coldSeconds, restSeconds).anyMatch(number -> number < 0)) {
            return "counts must be at least 1, a value 4 bytes, and no time negative";
        }
        if (nodes < 1 || nodes > NODES_MAX || (nodes > 1 && (comparesTls || roundTripMicros > 0 || !links.contains(Link.TCP)))) {
            return "--nodes takes 1 to " + NODES_MAX + "; a cluster runs over TCP, without TLS or a relay";
        }
        if (hasRivals && (comparesTls || roundTripMicros > 0)) {
            return "--rivals runs without TLS or a relay";
        }
        if (otherArchive != null && (!new Build(otherArchive).isComplete() || new Build(otherArchive.toAbsolutePath()).equals(Build.OWN))) {
            return "--beside takes the folder of another unpacked archive, which has bin/leasehold";
        }
        return null;
    }

    private List<EverydaySubject> subjects(Resources resources) throws IOException {
        Conditions conditions = new Conditions((long) keys + firstPuts, valueBytes, nodes, Duration.ofNanos(1000L * roundTripMicros));
        Optional<String> obstacle = Peer.REDIS_JEDIS.obstacle();
        obstacle.ifPresent(System.out::println);
        List<EverydaySubject> subjects = new ArrayList<>();
        for (int variant = 0; variant < (comparesTls ? 2 : 1); variant++) {
            TlsFiles tls = variant == 0 ? null : TlsFiles.issue(resources.add(Host.create()).directory());
            if (obstacle.isEmpty()) {
                subjects.add(EverydaySubject.jedis(conditions, tls));
            }
            if (hasRivals) {
                subjects.addAll(EverydaySubject.rivals(conditions));
            }
            for (Link link : roundTripMicros > 0 || comparesTls || nodes > 1 ? Set.of(Link.TCP) : new LinkedHashSet<>(links)) {
                subjects.add(EverydaySubject.leasehold(Build.OWN, link, conditions, tls));
                if (otherArchive != null) {
                    subjects.add(EverydaySubject.leasehold(new Build(otherArchive.toAbsolutePath()), link, conditions, tls));
                }
            }
        }
        return subjects;
    }

    private static Cell cellOf(EverydayRow row) {
        return EverydayReport.cellOf(row.label);
    }

    private Running start(EverydaySubject subject, Resources resources, Results results) throws IOException {
        Running running = subject.start(resources, keys, valueBytes);
        results.add(subject.name(), cellOf(EverydayRow.CONNECT), Metric.RATE, 1e9 / running.connectNanos());
        return running;
    }

    /// These processes serve nothing else, so the other rows still find new ones.
    private void measureStarts(List<EverydaySubject> subjects, Results results) throws Exception {
        System.out.println("operations in each second of a new server and a new client; " + EverydayRow.COLD_MIXED.threads + " threads");
        Rounds.inTurns(subjects.stream().map(subject -> new Trial(subject.name(), cellOf(EverydayRow.COLD_MIXED), (_, sink) -> {
            try (Resources resources = new Resources()) {
                Running running = start(subject, resources, results);
                long[] counts = running.client().perform(new RunColdStart(running.data(), coldSeconds));
                System.out.println(EverydayReport.secondsLine(subject.name(), counts));
                sink.add(Metric.RATE, LongStream.of(counts).limit(COLD_SECONDS).average().orElseThrow());
            }
        })).toList(), 0, starts, Duration.ofSeconds(coldSeconds), results);
    }

    private void measure(EverydayRow row, List<Running> subjects, Results results) throws Exception {
        Duration turn = switch (row) {
            case COLD_GET -> Duration.ofSeconds(Math.clamp(coldSeconds, 1, COLD_SECONDS));
            case PACED -> Duration.ofMillis(turnMillis).multipliedBy(TURNS_PER_PACED_TURN);
            case AFTER_REST -> Duration.ofSeconds(restSeconds);
            default -> Duration.ofMillis(turnMillis);
        };
        List<Trial> trials = subjects.stream().filter(running -> running.takesPartIn(row))
                .map(running -> new Trial(running.subject().name(), cellOf(row), (_, sink) -> running.client()
                        .perform(new RunEveryday(running.data(), running.serverPids(), row, firstPuts, turn)).forEach(sink::add))).toList();
        // Earlier rows have compiled the operations of the light loads.
        int uncounted = row == EverydayRow.PACED || row == EverydayRow.AFTER_REST ? Math.min(1, warmUpTurns) : warmUpTurns;
        try (BusyCores _ = row == EverydayRow.BUSY ? BusyCores.start() : null) {
            Rounds.inTurns(trials, row.runsOnce() ? 0 : uncounted, row.runsOnce() ? 1 : turns, turn, results);
        }
    }
}
