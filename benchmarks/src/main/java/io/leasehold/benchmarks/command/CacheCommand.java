package io.leasehold.benchmarks.command;

import com.google.common.base.Stopwatch;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import com.google.errorprone.annotations.FormatMethod;
import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.Resources;
import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.report.EverydayReport;
import io.leasehold.benchmarks.subject.CaffeineCache;
import io.leasehold.benchmarks.subject.LeaseholdCache;
import io.leasehold.benchmarks.subject.NodeServer;
import io.leasehold.benchmarks.subject.Peer;
import io.leasehold.benchmarks.subject.RedisCache;
import io.leasehold.benchmarks.subject.RedisServer;
import io.leasehold.benchmarks.worker.RunCache;
import io.leasehold.benchmarks.worker.Unconnected;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.CacheStore;
import io.leasehold.benchmarks.workload.CacheTrace;
import io.leasehold.lease.NodeUsage;
import io.leasehold.rdma.Link;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.CacheStats;
import io.leasehold.structures.Leasehold;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Rounds;
import io.leasehold.testsupport.rounds.Trial;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.function.ToDoubleFunction;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Measures a cache beside Redis and Caffeine.
@Command(name = "cache", mixinStandardHelpOptions = true, showDefaultValues = true,
        description = "a cache's hit rates beside Redis with allkeys-lfu and Caffeine, its speed while it evicts, and its bound")
public final class CacheCommand implements Callable<Integer> {
    private static final int KEYS_PER_ENTRY = 10;
    private static final int READS_PER_ENTRY = 100;
    private static final int ENTRIES_MIN = 1000;
    private static final int ENTRIES_MAX = 1_000_000;
    private static final double POINTS_BEHIND_CAFFEINE_MAX = 3;
    private static final Map<Link, Double> SPEED_TARGETS = ImmutableMap.of(Link.TCP, 1.2, Link.SHARED_MEMORY, 3.0);
    private static final int MEBIBYTES = 1024;
    private static final int WRITE_BATCH = 500;
    private static final Cell EVICTING = Cell.of("cache", "default options", "evicting");

    enum Part { HITS, SPEED, BOUND }

    @Option(names = "--parts", split = ",", paramLabel = "PART", description = "what to measure")
    private List<Part> parts = List.of(Part.values());

    @Option(names = "--entries", paramLabel = "N", description = "the size of the cache; there are ten times as many keys")
    private int entries = 20_000;

    @Option(names = "--turns", paramLabel = "N", description = "measured turns of each subject, of a second each")
    private int turns = 7;

    @Option(names = "--warm-up-turns", paramLabel = "N", description = "turns before those")
    private int warmUpTurns = 5;

    @Option(names = "--write-seconds", paramLabel = "N", description = "how long the cache is overfilled")
    private int writeSeconds = 600;

    @Option(names = "--check", description = "compare with the targets: exit status 1 if one falls short")
    private boolean checks;

    private final List<Bar> targets = new ArrayList<>();

    @Override
    public Integer call() throws Exception {
        Optional<String> obstacle = entries < ENTRIES_MIN || entries > ENTRIES_MAX || turns < 1 || warmUpTurns < 0 || writeSeconds < 1
                ? Optional.of("--entries takes " + ENTRIES_MIN + " to " + ENTRIES_MAX + ", and turns and seconds at least 1")
                : Peer.REDIS_JEDIS.obstacle().filter(_ -> !parts.equals(List.of(Part.BOUND)));
        if (obstacle.isPresent()) {
            System.err.println("leasehold bench: " + obstacle.get());
            return CommandLine.ExitCode.USAGE;
        }
        print("leasehold bench cache%n%s; provider soft; values of %d B", RunOptions.describeMachine(), CacheStore.VALUE_BYTES);
        for (Part part : parts) {
            try (Resources resources = new Resources()) {
                switch (part) {
                    case HITS -> compareHits(redis(resources), node(resources));
                    case SPEED -> compareSpeed(resources);
                    case BOUND -> overfill(node(resources));
                }
            }
        }
        return RunOptions.judge(targets, checks, System.out);
    }

    private RedisCache redis(Resources resources) throws IOException {
        return new RedisCache(resources.add(RedisServer.start(resources.add(Host.create()))).address(), entries);
    }

    private static String node(Resources resources) throws IOException {
        return resources.add(NodeServer.start(resources.add(Host.create()), MEBIBYTES)).address();
    }

    private void compareHits(RedisCache redis, String node) {
        print("%-22s %8s %8s %9s %9s %10s", "hits in %", "entries", "Redis", "Caffeine", "by calls", "one-sided");
        for (CacheTrace kind : CacheTrace.values()) {
            int[] trace = kind.generate(READS_PER_ENTRY * entries, KEYS_PER_ENTRY * entries, 0);
            double ofRedis;
            long size;
            try (CacheStore store = redis.open()) {
                ofRedis = 100 * store.replay(trace);
                size = store.size();
            }
            double ofCaffeine = percentHits(new CaffeineCache(size), trace);
            double called = percentHits(new LeaseholdCache(node, Link.TCP, AccessPath.AUTOMATIC, size), trace);
            double oneSided = percentHits(new LeaseholdCache(node, Link.SHARED_MEMORY, AccessPath.ONE_SIDED, size), trace);
            print("%-22s %,8d %8.2f %9.2f %9.2f %10.2f", kind.label(), size, ofRedis, ofCaffeine, called, oneSided);
            double ours = Math.min(called, oneSided);
            targets.add(EverydayReport.target(kind.label() + ": no fewer hits than Redis, in points", ours - ofRedis, ours >= ofRedis));
            targets.add(EverydayReport.target(kind.label() + ": within 3 points of Caffeine", ours - ofCaffeine,
                    ours >= ofCaffeine - POINTS_BEHIND_CAFFEINE_MAX));
        }
    }

    private static double percentHits(CacheStore.Opener cache, int[] trace) {
        try (CacheStore store = cache.open()) {
            return 100 * store.replay(trace);
        }
    }

    private Trial trial(Resources resources, String name, CacheStore.Opener server) throws IOException {
        Worker client = resources.add(Worker.start("client", resources.add(Host.create()), MEBIBYTES, new Unconnected()));
        return new Trial(name, EVICTING, (nanos, sink) -> client
                .perform(new RunCache(server, KEYS_PER_ENTRY * entries, Duration.ofNanos(nanos))).forEach(sink::add));
    }

    private void compareSpeed(Resources resources) throws Exception {
        List<Trial> trials = new ArrayList<>(List.of(trial(resources, EverydayReport.BASELINE, redis(resources))));
        for (Link link : SPEED_TARGETS.keySet()) {
            trials.add(trial(resources, EverydayReport.nameOf(link), new LeaseholdCache(node(resources), link, AccessPath.AUTOMATIC,
                    entries)));
        }
        Results results = Rounds.inTurns(trials, warmUpTurns, turns, Duration.ofSeconds(1), new Results());
        ToDoubleFunction<String> ratio = subject -> results.advantage(subject, EverydayReport.BASELINE, EVICTING, Metric.RATE).orElseThrow()
                .median();
        print("%-22s %10s %8s %10s %20s", RunCache.THREADS + " threads, 95 % reads", "ops/s", "x Redis", "hits in %", "evictions/write");
        for (String subject : results.subjects(EVICTING)) {
            print("%-22s %,10.0f %8.2f %10.1f %20.2f", subject, results.median(subject, EVICTING, Metric.RATE),
                    ratio.applyAsDouble(subject), 100 * results.median(subject, EVICTING, Metric.HIT_RATE),
                    results.median(subject, EVICTING, Metric.EVICTIONS));
        }
        SPEED_TARGETS.forEach((link, least) -> {
            double speed = ratio.applyAsDouble(EverydayReport.nameOf(link));
            targets.add(EverydayReport.target(EverydayReport.nameOf(link) + ": at least " + least + " times Redis", speed, speed >= least));
        });
    }

    /// Writes values of many lengths, so that freed blocks seldom fit the next write.
    private void overfill(String node) {
        SplittableRandom random = new SplittableRandom(0);
        long sizeMax = 0;
        long[] usedBytesMax = new long[2];
        try (CacheStore cache = new LeaseholdCache(node, Link.TCP, AccessPath.AUTOMATIC, entries).open();
                Leasehold observer = Leasehold.connect(node)) {
            for (int half = 0; half < 2; half++) {
                for (Stopwatch watch = Stopwatch.createStarted(); watch.elapsed().toMillis() < writeSeconds * 500L;) {
                    cache.putAll(Maps.toMap(random.ints(WRITE_BATCH, 0, KEYS_PER_ENTRY * entries).mapToObj(CacheStore::key).iterator(),
                            _ -> new byte[random.nextInt(20 * CacheStore.VALUE_BYTES)]));
                    sizeMax = Math.max(sizeMax, cache.size());
                    NodeUsage usage = observer.session().successor(Duration.ofMinutes(1)).usage().getFirst();
                    usedBytesMax[half] = Math.max(usedBytesMax[half], usage.memoryBytes() - usage.freeBytes());
                }
            }
            print("%,d evictions in %d s: at most %,d entries; they take %,d KiB, and the node used at most %,d KiB in the first half"
                    + " and %,d in the second", cache.evictions(), writeSeconds, sizeMax,
                    CacheStats.atNode(observer).values().stream().mapToLong(CacheStats::bytes).sum() >> 10, usedBytesMax[0] >> 10,
                    usedBytesMax[1] >> 10);
        }
        targets.add(EverydayReport.target("entries, to the bound: at most 1", (double) sizeMax / entries, sizeMax <= entries));
    }

    @FormatMethod
    private static void print(String format, Object... arguments) {
        System.out.println(String.format(Locale.ROOT, format, arguments));
    }
}
