package io.leasehold.benchmarks.command;

import com.google.common.collect.ContiguousSet;
import com.google.common.collect.Lists;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;
import io.leasehold.benchmarks.process.Resources;
import io.leasehold.benchmarks.report.Bar;
import io.leasehold.lease.DurableNode;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Leasehold;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Rounds;
import io.leasehold.testsupport.rounds.Trial;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.ref.Reference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntToLongFunction;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import javax.management.JMException;
import javax.management.ObjectName;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/// Compares a node with another that holds ten times as much. Both run in this JVM, so that it can see what they take of its heap, and take
/// turns. Their clients use TCP.
@Command(name = "growth", mixinStandardHelpOptions = true,
        description = "memory and the time of an operation with ten times the entries, jobs or structures, for each kind")
public final class GrowthCommand implements Callable<Integer> {
    private static final int TIMES = 10;
    private static final double MEMORY_RATIO_MAX = 11;
    private static final double TIME_RATIO_MAX = 1.5;
    private static final long NODE_BYTES = 256 << 20;
    private static final int WARM_TURNS = 2;
    private static final int LOADERS = 128;
    /// With one, a replicated operation would only show the disk's sync.
    private static final int THREADS = 16;
    private static final Pattern LIVE_CLASS = Pattern.compile("(?m)^ *\\d+: +\\d+ +(\\d+) +(?!.*jdk\\.internal\\.vm\\.Filler)\\S");

    @Option(names = "--items", paramLabel = "N", description = "how many the smaller map has (default: ${DEFAULT-VALUE})",
            defaultValue = "40000")
    private int items;

    @Option(names = "--turns", paramLabel = "N", description = "how many turns count, after two that do not (default: ${DEFAULT-VALUE})",
            defaultValue = "5")
    private int turns;

    @Option(names = "--turn-millis", paramLabel = "N", description = "the length of a turn (default: ${DEFAULT-VALUE})",
            defaultValue = "1000")
    private int turnMillis;

    @Option(names = "--kinds", split = ",", paramLabel = "NAME", description = "the rows to measure (default: all)")
    private List<String> kinds = List.of();

    @Option(names = "--check", description = "compare with the targets: exit status 1 if one falls short")
    private boolean checks;

    /// A node that has been filled.
    ///
    /// @param bytes what that has added to its memory and to the live objects of this JVM
    private record Filled(MemoryNode node, Growing.Subject subject, int items, long bytes) {
    }

    @Override
    public Integer call() throws Exception {
        List<Growing> chosen = Growing.ALL.stream().filter(kind -> kinds.isEmpty() || kinds.contains(kind.name())).toList();
        if (items < 1 || turns < 1 || turnMillis < 1 || chosen.isEmpty()) {
            System.err.println("leasehold bench: counts must be at least 1, and kinds among "
                    + Lists.transform(Growing.ALL, Growing::name));
            return CommandLine.ExitCode.USAGE;
        }
        System.out.println("leasehold bench growth");
        System.out.println(RunOptions.describeMachine() + "; provider soft, TCP, " + THREADS + " threads");
        List<Bar> targets = new ArrayList<>();
        // Timers refer to a closed client for a while. If the collector freed it later, the next kind would seem to need less.
        List<Filled> past = new ArrayList<>();
        for (Growing kind : chosen) {
            try (Resources resources = new Resources()) {
                int count = Math.max(1, items / kind.divisor());
                Filled small = fill(kind, count, resources);
                Filled large = fill(kind, TIMES * count, resources);
                past.addAll(List.of(small, large));
                double memory = (double) large.bytes / small.bytes;
                double time = timeRatio(kind, small, large);
                String figure = String.format(Locale.ROOT, "%,d to %,d: memory %.1f times (%,d B each), time %.2f times", count,
                        large.items, memory, large.bytes / large.items, time);
                System.out.println(kind.name() + ", " + figure);
                targets.add(new Bar(kind.name() + ": memory grows at most elevenfold, and the time by at most half", figure,
                        memory <= MEMORY_RATIO_MAX && time <= TIME_RATIO_MAX ? Bar.Verdict.HOLDS : Bar.Verdict.FALLS_SHORT));
            }
        }
        try {
            return RunOptions.judge(targets, checks, System.out);
        } finally {
            Reference.reachabilityFence(past);
        }
    }

    private static Filled fill(Growing kind, int count, Resources resources) throws IOException {
        Path data = Files.createTempDirectory("leasehold-growth");
        AutoCloseable _ = resources.<AutoCloseable>add(() -> MoreFiles.deleteRecursively(data, RecursiveDeleteOption.ALLOW_INSECURE));
        MemoryNode node = resources.add(DurableNode.start(NodeOptions.ofMemory(NODE_BYTES), data, List.of())).node();
        Leasehold client = resources.add(Leasehold.builder().nodes(node.address().toString())
                .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP))).connect());
        long beforeBytes = usedBytes(node);
        Growing.Subject subject = kind.opener().apply(client);
        Queue<List<Integer>> batches =
                new ConcurrentLinkedQueue<>(Lists.partition(ContiguousSet.closedOpen(0, count).asList(), subject.batchItems()));
        long _ = inParallel(subject.batchItems() == 1 ? Math.min(LOADERS, 1 + count / LOADERS) : 1, _ -> {
            for (List<Integer> batch = batches.poll(); batch != null; batch = batches.poll()) {
                subject.add().accept(batch);
            }
            return 0;
        });
        return new Filled(node, subject, count, usedBytes(node) - beforeBytes);
    }

    /// The heap's own figure includes megabytes of garbage that a full collection finds not worth moving, so this adds up the objects.
    private static long usedBytes(MemoryNode node) {
        try {
            String histogram = (String) ManagementFactory.getPlatformMBeanServer().invoke(
                    new ObjectName("com.sun.management:type=DiagnosticCommand"), "gcClassHistogram", new Object[] {new String[0]},
                    new String[] {String[].class.getName()});
            return node.report().memory().usedBytes() + LIVE_CLASS.matcher(histogram).results()
                    .mapToLong(row -> Long.parseLong(row.group(1))).sum();
        } catch (JMException e) {
            throw new IllegalStateException("this JVM has no histogram of its objects", e);
        }
    }

    private double timeRatio(Growing kind, Filled small, Filled large) throws Exception {
        Cell cell = Cell.of("growth", "TCP", kind.name());
        return Rounds.inTurns(List.of(trial("small", cell, small), trial("large", cell, large)), WARM_TURNS, turns,
                Duration.ofMillis(turnMillis), new Results()).advantage("small", "large", cell, Metric.RATE).orElseThrow().median();
    }

    private static Trial trial(String name, Cell cell, Filled filled) {
        AtomicLong seeds = new AtomicLong();
        return new Trial(name, cell, (nanos, sink) -> {
            long startNanos = System.nanoTime();
            long done = inParallel(THREADS, _ -> {
                SplittableRandom random = new SplittableRandom(seeds.getAndIncrement());
                long count = 0;
                do {
                    filled.subject.use().accept(random.nextInt(filled.items));
                    count++;
                } while (System.nanoTime() - startNanos < nanos);
                return count;
            });
            sink.add(Metric.RATE, 1e9 * done / (System.nanoTime() - startNanos));
        });
    }

    private static long inParallel(int threads, IntToLongFunction work) {
        try (ExecutorService pool = Executors.newFixedThreadPool(threads)) {
            return IntStream.range(0, threads).mapToObj(thread -> CompletableFuture.supplyAsync(() -> work.applyAsLong(thread), pool))
                    .toList().stream().mapToLong(CompletableFuture::join).sum();
        }
    }
}
