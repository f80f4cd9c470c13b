package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.workload.Distribution;
import io.leasehold.benchmarks.workload.Mix;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.rdma.Link;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Measures a map with three replicas beside etcd, Redis and bare Ratis, all on loopback. Each part gets fresh servers and clients.
@Command(name = "replication", mixinStandardHelpOptions = true, showDefaultValues = true,
        description = "a map on three durable nodes beside three etcd members and Redis with two replicas: reads, writes, fail-over, "
                + "restart and disk use; and what one write costs, beside bare Ratis")
public final class ReplicationCommand implements Callable<Integer> {
    /// A fail-over does not depend on the size of the map, and the killed member has less to load.
    private static final int FAILOVER_KEYS_MAX = 1000;
    /// Each has a stream to bare Ratis, and a member serves 1,024.
    private static final int WRITERS_MAX = 1000;

    enum Part { READS, WRITES, FAILOVER, RESTART, COUNTS }

    @Option(names = "--parts", split = ",", paramLabel = "PART", description = "what to measure")
    private List<Part> parts = List.of(Part.values());

    @Option(names = "--links", split = ",", paramLabel = "LINK",
            description = "how Leasehold's clients reach the nodes; FAILOVER and RESTART use the first, and COUNTS uses TCP")
    private List<Link> links = List.of(Link.SHARED_MEMORY, Link.TCP);

    @Option(names = "--keys", paramLabel = "N", description = "how many keys the map has in READS and WRITES")
    private int keys = 50_000;

    @Option(names = "--value-bytes", paramLabel = "N", description = "the length of a value")
    private int valueBytes = 100;

    @Option(names = "--warm-up-seconds", paramLabel = "N",
            description = "how long each subject reads or writes before anything counts")
    private int warmUpSeconds = 12;

    @Option(names = "--rounds", paramLabel = "N", description = "interleaved rounds that count")
    private int rounds = 5;

    @Option(names = "--turn-millis", paramLabel = "N", description = "the length of a subject's turn")
    private int turnMillis = 600;

    @Option(names = "--kills", paramLabel = "N", description = "how often each subject's leader is killed")
    private int kills = 5;

    @Option(names = "--election-millis", paramLabel = "N", description = "the election timeout of both subjects in FAILOVER")
    private int electionMillis = 100;

    @Option(names = "--entries", split = ",", paramLabel = "N", description = "the sizes of the map in RESTART")
    private List<Integer> entries = List.of(100_000, 1_000_000);

    @Option(names = "--overwrites", paramLabel = "N", description = "how often each entry is overwritten before the second restart")
    private int overwrites = 4;

    @Option(names = "--writers", split = ",", paramLabel = "N", description = "how many threads write in COUNTS")
    private List<Integer> writers = List.of(1, 16, 512);

    @Option(names = "--check", description = "compare with the targets: exit status 1 if one falls short")
    private boolean checks;

    @Override
    public Integer call() throws Exception {
        if (IntStream.of(rounds, turnMillis, kills, overwrites).anyMatch(number -> number < 1) || warmUpSeconds < 0 || keys < 2
                || entries.stream().anyMatch(number -> number < 2) || valueBytes < Long.BYTES || links.contains(Link.LOCAL)) {
            System.err.println("leasehold bench: counts must be at least 1, a map 2 entries, a value 8 bytes, "
                    + "and links SHARED_MEMORY or TCP");
            return CommandLine.ExitCode.USAGE;
        }
        if (writers.stream().anyMatch(number -> number < 1 || number > WRITERS_MAX)) {
            System.err.println("leasehold bench: writers must be 1 to " + WRITERS_MAX);
            return CommandLine.ExitCode.USAGE;
        }
        System.out.printf(Locale.ROOT, "leasehold bench replication%n%s; keys of 16 B, values of %,d B%n", RunOptions.describeMachine(),
                valueBytes);
        Duration turn = Duration.ofMillis(turnMillis);
        ReplicationSpeed speed = new ReplicationSpeed(data(keys), links, rounds, Duration.ofSeconds(warmUpSeconds), turn);
        List<Bar> targets = new ArrayList<>();
        for (Part part : parts) {
            System.out.printf("%n%s%n", part.name().toLowerCase(Locale.ROOT));
            targets.addAll(switch (part) {
                case READS -> speed.reads();
                case WRITES -> speed.writes();
                case FAILOVER -> List.of(
                        new ReplicationFailover(data(Math.min(keys, FAILOVER_KEYS_MAX)), links.getFirst(), kills, turn, electionMillis)
                                .measure());
                case RESTART -> new ReplicationRestart(entries.stream().sorted().map(this::data).toList(), links.getFirst(), overwrites)
                        .measure();
                case COUNTS -> {
                    new ReplicationCounts(writers.stream().distinct().toList(), rounds, Duration.ofSeconds(warmUpSeconds), turn).measure();
                    yield List.of();
                }
            });
        }
        return RunOptions.judge(targets, checks, System.out);
    }

    private Workload data(int count) {
        return new Workload(Mix.C, Distribution.UNIFORM, valueBytes, count);
    }
}
