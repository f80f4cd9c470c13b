package io.leasehold.benchmarks.command;

import com.google.common.base.CaseFormat;
import io.leasehold.benchmarks.process.BusyCores;
import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.Resources;
import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.report.EverydayReport;
import io.leasehold.benchmarks.subject.EverydayLeasehold;
import io.leasehold.benchmarks.subject.EverydayRedis;
import io.leasehold.benchmarks.subject.EverydayRival;
import io.leasehold.benchmarks.subject.HazelcastServer;
import io.leasehold.benchmarks.subject.NodeServer;
import io.leasehold.benchmarks.subject.Peer;
import io.leasehold.benchmarks.subject.RedisServer;
import io.leasehold.benchmarks.subject.TlsFiles;
import io.leasehold.benchmarks.worker.ConnectAndPut;
import io.leasehold.benchmarks.worker.RunColdStart;
import io.leasehold.benchmarks.worker.RunEveryday;
import io.leasehold.benchmarks.worker.Unconnected;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.EverydayRow;
import io.leasehold.benchmarks.workload.EverydayStore;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Link;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Measures Leasehold as an ordinary application uses it, beside Redis. Each subject has a server process and a client process, and the
/// subjects take turns.
@Command(name = "everyday", mixinStandardHelpOptions = true, showDefaultValues = true,
        description = "default options, blocking calls, many threads and no pinning, beside Redis through a Jedis pool")
public final class EverydayCommand implements Callable<Integer> {
    private static final String TCP = "TCP";
    private static final double TCP_MEAN_MIN = 1.2;
    private static final double SHARED_MEMORY_MEAN_MIN = 2.5;
    private static final double CLUSTER_MEAN_MIN = 0.7;
    private static final int NODES_MAX = 16;
    private static final int CLIENT_MEBIBYTES = 1024;
    private static final int NODE_MEBIBYTES_MIN = 256;
    private static final int ENTRY_OVERHEAD_BYTES = 128;

    @Option(names = "--rows", split = ",", paramLabel = "ROW", description = "the workloads; LOAD always runs")
    private List<EverydayRow> rows = List.of(EverydayRow.values());

    @Option(names = "--links", split = ",", paramLabel = "LINK", description = "Leasehold's links")
    private List<Link> links = List.of(Link.SHARED_MEMORY, Link.TCP);

    @Option(names = "--rivals", description = "also measure Redis through Lettuce and Redisson, and one member of Hazelcast")
    private boolean hasRivals;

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

    @Option(names = "--plot", paramLabel = "FILE", description = "write the ratios to this PNG file")
    private @Nullable Path plot;

    @Option(names = "--check", description = "compare with the targets: exit status 1 if one falls short")
    private boolean checks;

    /// @param link `null` for another system
    private record Subject(@Nullable Link link, boolean hasTls, EverydayStore.Opener server, List<Long> serverPids, Worker client,
            long connectNanos) {
        String name() {
            if (server instanceof EverydayRival rival) {
                return CaseFormat.UPPER_UNDERSCORE.to(CaseFormat.UPPER_CAMEL, rival.kind().name());
            }
            return (link == null ? EverydayReport.BASELINE : link == Link.TCP ? TCP : "shared memory")
                    + (serverPids.size() > 1 ? ", " + serverPids.size() + " nodes" : "")
                    + (hasTls ? EverydayReport.WITH_TLS : "");
        }
    }

    @Override
    public Integer call() throws IOException {
        if (IntStream.of(keys, firstPuts, turns, turnMillis).anyMatch(number -> number < 1) || valueBytes < Integer.BYTES
                || roundTripMicros < 0 || warmUpTurns < 0 || coldSeconds < 0 || links.contains(Link.LOCAL)) {
            System.err.println("leasehold bench: counts must be at least 1, a value 4 bytes, and links SHARED_MEMORY or TCP");
            return CommandLine.ExitCode.USAGE;
        }
        if (nodes < 1 || nodes > NODES_MAX || (nodes > 1 && (comparesTls || roundTripMicros > 0 || !links.contains(Link.TCP)))) {
            System.err.println("leasehold bench: --nodes takes 1 to " + NODES_MAX + "; a cluster runs over TCP, without TLS or a relay");
            return CommandLine.ExitCode.USAGE;
        }
        if (hasRivals && (comparesTls || roundTripMicros > 0)) {
            System.err.println("leasehold bench: --rivals runs without TLS or a relay");
            return CommandLine.ExitCode.USAGE;
        }
        System.out.printf(Locale.ROOT, "leasehold bench everyday%n%s; provider soft; %,d keys, values of %,d B, added round trip %d µs%n",
                RunOptions.describeMachine(), keys, valueBytes, roundTripMicros);
        if (coldSeconds > 0) {
            showColdStart();
        }
        EverydayReport report = new EverydayReport();
        List<Bar> targets = new ArrayList<>();
        try (Resources resources = new Resources()) {
            List<Subject> subjects = start(resources, null);
            if (comparesTls) {
                subjects.addAll(start(resources, TlsFiles.issue(resources.add(Host.create()).directory())));
            }
            if (hasRivals) {
                subjects.addAll(1, startRivals(resources));
            }
            List<Bar> connecting = connectTargets(subjects);
            targets.addAll(comparesTls || nodes > 1 ? List.of() : connecting);
            System.out.println(EverydayReport.header());
            for (EverydayRow row : EverydayRow.values()) {
                if (rows.contains(row) || row == EverydayRow.LOAD) {
                    measure(row, subjects, report);
                    report.lines(row.label()).forEach(System.out::println);
                    if (comparesTls) {
                        targets.add(printed(report.tlsTarget(row.label(), TCP)));
                    } else if (nodes > 1) {
                        targets.add(report.speedTarget(row.label(), subjects.getLast().name(), row.clusterTarget()));
                    } else {
                        subjects.forEach(subject -> targets.addAll(subject.link == null ? List.of()
                                : report.targets(row.label(), subject.name(), row.target(subject.link))));
                    }
                }
            }
            if (comparesTls) {
                targets.add(printed(report.overallTlsTarget(TCP)));
            } else {
                subjects.stream().filter(subject -> !subject.name().equals(EverydayReport.BASELINE))
                        .forEach(subject -> targets.addAll(mean(report, subject)));
            }
            if (plot != null && subjects.getFirst().link == null) {
                report.plot(plot);
            }
        }
        return RunOptions.judge(targets, checks, System.out);
    }

    /// These processes serve nothing else, so the first row still finds new ones.
    private void showColdStart() throws IOException {
        System.out.println("operations in each second of a new server and a new client; " + EverydayRow.THREADS.threads() + " threads");
        try (Resources resources = new Resources()) {
            for (Subject subject : start(resources, null)) {
                System.out.println(EverydayReport.secondsLine(subject.name(),
                        subject.client.perform(new RunColdStart(subject.server, keys, valueBytes, coldSeconds))));
            }
        }
    }

    private List<Bar> mean(EverydayReport report, Subject subject) {
        Bar target = report.meanTarget(subject.name(),
                nodes > 1 ? CLUSTER_MEAN_MIN : subject.link == Link.TCP ? TCP_MEAN_MIN : SHARED_MEMORY_MEAN_MIN);
        System.out.println("geometric mean of the rows, " + subject.name() + ": " + target.figure() + " times Redis");
        return subject.link == null ? List.of() : List.of(target);
    }

    private static Bar printed(Bar tlsTarget) {
        System.out.println(tlsTarget.wanted() + "? It keeps " + tlsTarget.figure());
        return tlsTarget;
    }

    private List<Subject> start(Resources resources, @Nullable TlsFiles tls) throws IOException {
        List<Subject> subjects = new ArrayList<>();
        Optional<String> obstacle = Peer.REDIS_JEDIS.obstacle();
        obstacle.ifPresent(System.out::println);
        if (obstacle.isEmpty()) {
            Host host = resources.add(Host.create());
            RedisServer redis = resources.add(tls == null ? RedisServer.start(host) : RedisServer.startWithTls(host, tls));
            EverydayRedis opener = new EverydayRedis(reach(resources, redis.address()), tls);
            subjects.add(connect(resources, host, null, tls != null, opener, List.of(redis.pid())));
        }
        // Twice the data, since replaced values wait for leases to end.
        long mebibytes = NODE_MEBIBYTES_MIN + ((2L * (keys + firstPuts) * (valueBytes + ENTRY_OVERHEAD_BYTES)) >> 20);
        if (nodes > 1) {
            subjects.add(startCluster(resources, mebibytes));
            return subjects;
        }
        for (Link link : roundTripMicros > 0 || comparesTls ? List.of(Link.TCP) : links) {
            Host host = resources.add(Host.create());
            NodeServer node = resources.add(tls == null ? NodeServer.start(host, mebibytes)
                    : NodeServer.startWithTls(host, mebibytes, tls));
            EverydayLeasehold opener = new EverydayLeasehold(reach(resources, node.address()), link, tls);
            subjects.add(connect(resources, host, link, tls != null, opener, List.of(node.pid())));
        }
        return subjects;
    }

    private static List<Subject> startRivals(Resources resources) throws IOException {
        List<Subject> rivals = new ArrayList<>();
        for (EverydayRival.Kind kind : EverydayRival.Kind.values()) {
            Host host = resources.add(Host.create());
            if (kind == EverydayRival.Kind.HAZELCAST) {
                HazelcastServer member = resources.add(HazelcastServer.start(host));
                rivals.add(connect(resources, host, null, false, new EverydayRival(kind, member.address()), List.of(member.pid())));
            } else {
                RedisServer redis = resources.add(RedisServer.start(host));
                rivals.add(connect(resources, host, null, false, new EverydayRival(kind, redis.address()), List.of(redis.pid())));
            }
        }
        return rivals;
    }

    private Subject startCluster(Resources resources, long mebibytes) throws IOException {
        List<NodeServer> servers = new ArrayList<>();
        for (int number = 0; number < nodes; number++) {
            servers.add(resources.add(NodeServer.startInCluster(resources.add(Host.create()), mebibytes, number)));
        }
        String addresses = servers.stream().map(NodeServer::address).collect(Collectors.joining(","));
        return connect(resources, resources.add(Host.create()), Link.TCP, false, new EverydayLeasehold(addresses, Link.TCP, null),
                servers.stream().map(NodeServer::pid).toList());
    }

    private String reach(Resources resources, String address) throws IOException {
        return roundTripMicros == 0 ? address
                : resources.add(new Relay(EndpointAddress.parse(address).port(), Duration.ofNanos(roundTripMicros * 500L))).address();
    }

    private static Subject connect(Resources resources, Host host, @Nullable Link link, boolean hasTls, EverydayStore.Opener server,
            List<Long> pids) throws IOException {
        // A server has run for a while when an application connects, so its first client does not count.
        try (Worker first = Worker.start("first-client", host, CLIENT_MEBIBYTES, new Unconnected())) {
            first.perform(new ConnectAndPut(server));
        }
        Worker client = resources.add(Worker.start("client", host, CLIENT_MEBIBYTES, new Unconnected()));
        return new Subject(link, hasTls, server, pids, client, client.perform(new ConnectAndPut(server)));
    }

    private static List<Bar> connectTargets(List<Subject> subjects) {
        List<Bar> targets = new ArrayList<>();
        Subject first = subjects.getFirst();
        for (Subject subject : subjects) {
            System.out.printf(Locale.ROOT, "connect and first put, %s: %,.0f ms%n", subject.name(), subject.connectNanos / 1e6);
            double ratio = first.link == null ? (double) subject.connectNanos / first.connectNanos : Double.NaN;
            if (subject.link != null) {
                String wanted = "connect and first put, " + subject.name() + ": no slower than Jedis";
                targets.add(EverydayReport.target(wanted, ratio, ratio <= 1));
            }
        }
        return targets;
    }

    private void measure(EverydayRow row, List<Subject> subjects, EverydayReport report) throws IOException {
        try (BusyCores _ = row == EverydayRow.BUSY ? BusyCores.start() : null) {
            for (int turn = row.runsOnce() ? turns : 1 - warmUpTurns; turn <= turns; turn++) {
                for (Subject subject : subjects) {
                    EverydayReport.Turn result = subject.client.perform(new RunEveryday(subject.server, subject.serverPids, row,
                            row == EverydayRow.FIRST_PUTS ? firstPuts : keys, valueBytes, Duration.ofMillis(turnMillis)));
                    if (turn > 0) {
                        report.add(row.label(), subject.name(), result);
                    }
                }
            }
        }
    }
}
