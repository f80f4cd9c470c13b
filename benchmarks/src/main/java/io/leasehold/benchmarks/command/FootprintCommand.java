package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.Resources;
import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.subject.NodeServer;
import io.leasehold.benchmarks.subject.Peer;
import io.leasehold.benchmarks.subject.RedisServer;
import io.leasehold.benchmarks.worker.GrowMap;
import io.leasehold.benchmarks.worker.IdleConsumers;
import io.leasehold.benchmarks.worker.LoadMap;
import io.leasehold.benchmarks.worker.OverwriteMap;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Protection;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Measures what Leasehold costs in memory, and in processor time while idle. Each figure gets a fresh node and a fresh client process.
@Command(name = "footprint", mixinStandardHelpOptions = true,
        description = "how full a node can be under overwrites, what idle consumers cost, and the memory of small entries beside Redis")
public final class FootprintCommand implements Callable<Integer> {
    private static final int LIVE_PERCENT = 70;
    private static final int CONSUMERS = 50;
    private static final double IDLE_CORES_MAX = 0.05;
    private static final double REDIS_RATIO_MAX = 1.2;
    private static final int VALUE_BYTES = 100;
    private static final int SMALL_VALUE_BYTES = 8;
    private static final int NODE_MEBIBYTES_MIN = 64;
    private static final int CLIENT_MEBIBYTES = 1024;
    /// A generous bound on what an entry needs beside its value, so that the node is never short and never compacts.
    private static final int ENTRY_OVERHEAD_BYTES = 128;

    enum Figure { OVERWRITES, IDLE, ENTRIES }

    @Option(names = "--figures", split = ",", paramLabel = "FIGURE", description = "what to measure (default: ${DEFAULT-VALUE})",
            defaultValue = "OVERWRITES,IDLE,ENTRIES")
    private List<Figure> figures = List.of();

    @Option(names = "--node-mib", paramLabel = "N", description = "the node's memory under overwrites (default: ${DEFAULT-VALUE})",
            defaultValue = "128")
    private int nodeMebibytes;

    @Option(names = "--turnovers", paramLabel = "N", description = "how many times the node's size is written (default: ${DEFAULT-VALUE})",
            defaultValue = "8")
    private int turnovers;

    @Option(names = "--idle-seconds", paramLabel = "N",
            description = "how long idle consumers are measured, after a warm-up of the same length (default: ${DEFAULT-VALUE})",
            defaultValue = "20")
    private int idleSeconds;

    @Option(names = "--wake-ups", paramLabel = "N", description = "how many elements wake a consumer (default: ${DEFAULT-VALUE})",
            defaultValue = "201")
    private int wakeUps;

    @Option(names = "--entries", paramLabel = "N", description = "how many entries are compared with Redis (default: ${DEFAULT-VALUE})",
            defaultValue = "1000000")
    private int entries;

    @Option(names = "--grow", paramLabel = "N", arity = "0..1", fallbackValue = "10000000",
            description = "also grow a map to N small entries and read them all back (without N: ${FALLBACK-VALUE})")
    private @Nullable Integer grownEntries;

    @Option(names = "--check", description = "compare with the targets: exit status 1 if one falls short")
    private boolean checks;

    private interface Measurement<T> {
        T take(NodeServer node, Worker client) throws IOException;
    }

    @Override
    public Integer call() throws IOException {
        if (IntStream.of(nodeMebibytes, turnovers, idleSeconds, wakeUps, entries, grownEntries == null ? 1 : grownEntries)
                .anyMatch(number -> number < 1)) {
            System.err.println("leasehold bench: sizes, times and counts must be at least 1");
            return CommandLine.ExitCode.USAGE;
        }
        System.out.println("leasehold bench footprint");
        System.out.println(RunOptions.describeMachine() + "; provider soft, default options");
        List<Bar> targets = new ArrayList<>();
        for (Figure figure : figures) {
            Bar target = switch (figure) {
                case OVERWRITES -> overwrites();
                case IDLE -> idle();
                case ENTRIES -> entries();
            };
            System.out.println(figure.name().toLowerCase(Locale.ROOT) + ": " + target.figure());
            targets.add(target);
        }
        if (grownEntries != null) {
            System.out.printf(Locale.ROOT, "growth: all %,d entries with values of %d B were found; they take %.1f B each%n", grownEntries,
                    SMALL_VALUE_BYTES, (double) grow(grownEntries, SMALL_VALUE_BYTES) / grownEntries);
        }
        return RunOptions.judge(targets, checks, System.out);
    }

    private Bar overwrites() throws IOException {
        long nodeBytes = (long) nodeMebibytes << 20;
        OverwriteMap task = new OverwriteMap(Math.ceilDiv(nodeBytes * LIVE_PERCENT, 100), nodeBytes * turnovers);
        OverwriteMap.Result result = withNode(nodeMebibytes, Link.SHARED_MEMORY, (_, client) -> client.perform(task));
        return target("a node holds live data of " + LIVE_PERCENT + " % of its size under overwrites of 256 B to 16 KiB", !result.wasFull(),
                String.format(Locale.ROOT, "%.1f %% of %d MiB live, %.1f times that size overwritten, %s CapacityException",
                        100.0 * result.liveBytes() / nodeBytes, nodeMebibytes, (double) result.overwrittenBytes() / nodeBytes,
                        result.wasFull() ? "then a" : "no"));
    }

    private Bar idle() throws IOException {
        Duration window = Duration.ofSeconds(idleSeconds);
        IdleConsumers.Result result = withNode(NODE_MEBIBYTES_MIN, Link.TCP,
                (node, client) -> client.perform(new IdleConsumers(CONSUMERS, node.pid(), window, window, wakeUps)));
        double cores = result.clientCores() + result.nodeCores();
        return target(CONSUMERS + " idle consumers over TCP and their node use under 5 % of a core", cores < IDLE_CORES_MAX,
                String.format(Locale.ROOT, "%.2f %% of a core (client %.2f %%, node %.2f %%), median wake-up %,.0f µs", 100 * cores,
                        100 * result.clientCores(), 100 * result.nodeCores(), result.wakeUpMicros()));
    }

    private Bar entries() throws IOException {
        String wanted = "entries of 16 B keys and 100 B values take at most " + REDIS_RATIO_MAX + " times the memory of Redis";
        double bytes = (double) grow(entries, VALUE_BYTES) / entries;
        String own = String.format(Locale.ROOT, "%,d entries take %.1f B each", entries, bytes);
        Optional<String> obstacle = Peer.REDIS_JEDIS.obstacle();
        if (obstacle.isPresent()) {
            return new Bar(wanted, own + "; " + obstacle.get(), Bar.Verdict.NOT_MEASURED);
        }
        try (Resources resources = new Resources()) {
            Host host = resources.add(Host.create());
            RedisServer redis = resources.add(RedisServer.start(host));
            Worker client = resources.add(Worker.start("redis-client", host, CLIENT_MEBIBYTES, redis.jedis()));
            long before = redis.usedBytes();
            client.perform(new LoadMap("entries", 0, entries, entries, VALUE_BYTES));
            double redisBytes = (double) (redis.usedBytes() - before) / entries;
            System.out.println(redis.settings());
            return target(wanted, bytes <= REDIS_RATIO_MAX * redisBytes,
                    String.format(Locale.ROOT, "%s, %.2f times the %.1f B in Redis", own, bytes / redisBytes, redisBytes));
        }
    }

    /// Returns the bytes that the entries take at the node.
    private static long grow(long count, int valueBytes) throws IOException {
        long mebibytes = NODE_MEBIBYTES_MIN + ((count * (valueBytes + ENTRY_OVERHEAD_BYTES)) >> 20);
        return withNode(mebibytes, Link.SHARED_MEMORY, (_, client) -> client.perform(new GrowMap(count, valueBytes)));
    }

    private static <T> T withNode(long mebibytes, Link link, Measurement<T> measurement) throws IOException {
        try (Resources resources = new Resources()) {
            Host host = resources.add(Host.create());
            NodeServer node = resources.add(NodeServer.start(host, mebibytes));
            Worker client = resources.add(Worker.start("client", host, CLIENT_MEBIBYTES, node.connector(link, Protection.STRUCTURE, 0)));
            return measurement.take(node, client);
        }
    }

    private static Bar target(String wanted, boolean holds, String figure) {
        return new Bar(wanted, figure, holds ? Bar.Verdict.HOLDS : Bar.Verdict.FALLS_SHORT);
    }
}
