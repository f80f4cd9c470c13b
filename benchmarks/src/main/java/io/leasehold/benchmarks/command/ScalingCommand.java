package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.subject.NodeMemory;
import io.leasehold.benchmarks.subject.NodeServer;
import io.leasehold.benchmarks.worker.ReadMap;
import io.leasehold.benchmarks.worker.RunAccesses;
import io.leasehold.benchmarks.worker.RunCrowd;
import io.leasehold.benchmarks.worker.RunMap;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.Distribution;
import io.leasehold.benchmarks.workload.Mix;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Protection;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Ratio;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Trial;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/// How cost grows.
@Command(name = "scaling", mixinStandardHelpOptions = true,
        description = "cost of a get, as entries and clients become more; each client has a session and a thread of its own")
public final class ScalingCommand implements Callable<Integer> {
    private static final String BASE = "100000 entries";
    private static final String ALL_PLACES = "all places remembered";
    private static final String NO_PLACES = "no place remembered";
    /// Behind either: no get, but what it reads of memory.
    private static final String ACCESSES = ": its memory accesses alone";
    private static final int[] DEPTHS = {1, WorkloadOptions.DEPTH};
    private static final int CROWD_PLACES = 1 << 16;

    @Mixin
    private final RunOptions run = new RunOptions();

    @Option(names = "--sizes", split = ",", paramLabel = "ENTRIES", description = "of the map (default: ${DEFAULT-VALUE})",
            defaultValue = "10000,100000,1000000,10000000")
    private List<Long> sizes = List.of();

    @Option(names = "--clients", split = ",", paramLabel = "N",
            description = "reading at once from the map with 100,000 entries, or the smallest (default: ${DEFAULT-VALUE})",
            defaultValue = "1,2,4,8,16,32,64")
    private List<Integer> clients = List.of();

    @Option(names = "--values", paramLabel = "SIZE", converter = SizeConverter.class,
            description = "length of values (default: ${DEFAULT-VALUE})", defaultValue = "64")
    private int valueBytes;

    @Option(names = "--link", paramLabel = "LINK", description = "SHARED_MEMORY or TCP (default: ${DEFAULT-VALUE})",
            defaultValue = "SHARED_MEMORY")
    private Link link = Link.SHARED_MEMORY;

    @Override
    public Integer call() throws Exception {
        return run.measure("scaling", this::prepare, (results, subject) -> cell -> Optional.empty(), ScalingCommand::bars);
    }

    /// Part of the memory accesses of a get, and a process on the processor where that part is made.
    private record Share(Worker worker, RunAccesses.Part part) {
    }

    private List<Trial> prepare(RunOptions.Setup setup) throws Exception {
        long all = sizes.stream().mapToLong(Long::longValue).sum();
        long accessed = RunAccesses.megabytes(all, valueBytes);
        NodeServer node = setup.resources().add(NodeServer.start(setup.servers(), NodeMemory.megabytes(List.of(valueBytes), all, 1, 1,
                NodeMemory.cacheMegabytes(List.of(valueBytes), all) + 2 * accessed)));
        Connector none = node.connector(link, Protection.STRUCTURE, 0).oneSided();
        Worker client = setup.worker("accesses-of-clients", accessed, none);
        Worker server = setup.worker("accesses-of-nodes", setup.servers(), accessed, none);
        setup.out().println(node.settings() + ", link " + link + "; only reads, uniform; where clients become more, each has "
                + CROWD_PLACES + " remembered places");
        List<Trial> trials = new ArrayList<>();
        for (long size : sizes) {
            // A map of its own for each size. The client that loads it and reads it once remembers all places, the other none: with some
            // for all sizes a get would take one round trip more, on average, where there are more entries.
            Workload workload = new Workload(Mix.C, Distribution.UNIFORM, valueBytes, size);
            Worker knowing = setup.worker("entries-" + size, NodeMemory.cacheMegabytes(List.of(valueBytes), size),
                    node.connector(link, Protection.STRUCTURE, (int) Math.min(Integer.MAX_VALUE, size)).oneSided());
            setup.load(knowing, ALL_PLACES, workload);
            setup.progress().say("reading all of them once");
            knowing.perform(new ReadMap(workload));
            addSize(ALL_PLACES, knowing, workload, trials);
            addAccesses(ALL_PLACES, List.of(new Share(client, RunAccesses.Part.PLACE), new Share(server, RunAccesses.Part.ENTRY)), workload,
                    trials);
            addSize(NO_PLACES, setup.worker("unknown-entries-" + size, none), workload, trials);
            addAccesses(NO_PLACES, List.of(new Share(server, RunAccesses.Part.BUCKETS)), workload, trials);
            if (size == smallest()) {
                addCrowds(setup, node.connector(link, Protection.STRUCTURE, CROWD_PLACES).oneSided(), workload, trials);
            }
        }
        return trials;
    }

    private static void addSize(String subject, Worker worker, Workload workload, List<Trial> trials) {
        for (int depth : DEPTHS) {
            trials.add(new Trial(subject, cell(depth, workload), (nanos, sink) -> worker
                    .perform(new RunMap(workload, depth, 0, nanos, workload.entries(), 0)).report(true, sink)));
        }
    }

    /// One get after the other waits for all of its accesses. Where many are on the way, client and node work at the same time, so that
    /// only the one that takes longer counts.
    private static void addAccesses(String subject, List<Share> shares, Workload workload, List<Trial> trials) {
        for (int depth : DEPTHS) {
            trials.add(new Trial(subject + ACCESSES, cell(depth, workload), (nanos, sink) -> {
                double sum = 0;
                double longest = 0;
                for (Share share : shares) {
                    Measured measured = share.worker().perform(new RunAccesses(share.part(), workload.entries(), workload.valueBytes(),
                            depth, nanos / shares.size()));
                    double median = measured.latencies().getValueAtPercentile(50) / 1e3;
                    sum += median;
                    longest = Math.max(longest, median);
                }
                double micros = depth == 1 ? sum : longest;
                sink.add(Metric.RATE, depth * 1e6 / micros);
                sink.add(Metric.P50, micros);
            }));
        }
    }

    private static Cell cell(int depth, Workload workload) {
        return Cell.of("entries", depth == 1 ? "one at a time" : "64 in flight", workload.entries() + " entries");
    }

    private long smallest() {
        return sizes.contains(100_000L) ? 100_000 : sizes.stream().min(Long::compare).orElseThrow();
    }

    private void addCrowds(RunOptions.Setup setup, Connector connector, Workload workload, List<Trial> trials) throws Exception {
        Worker worker = setup.worker("crowd", connector);
        for (int count : clients) {
            Cell cell = Cell.of("clients", "one at a time", count + " clients");
            trials.add(new Trial(StructuresCommand.subject(link), cell,
                    (nanos, sink) -> worker.perform(new RunCrowd(connector, workload, count, nanos, count)).report(true, sink)));
        }
    }

    /// How cost grows, and how what is left of it when the memory accesses are taken off. By medians of times, since whatever else runs on
    /// the machine now and then takes its part of a rate, the same for maps of all sizes.
    static List<Bar> bars(Results results) {
        List<Cell> largest = results.cellsWith("entries", "10000000 entries");
        return Stream.of(ALL_PLACES, NO_PLACES).flatMap(subject -> Stream.concat(
                largest.stream().map(cell -> Bar.told(subject + ": how many times as much a get costs with 10^7 entries as with 10^5", cell,
                        results.ratio(subject, cell, subject, base(cell), Metric.P50))),
                Stream.of(Bar.atMost(subject + ": at most 1.3 times as much, when its memory accesses alone are taken off at either size",
                        1.3, largest, cell -> growth(results, subject, cell))))).toList();
    }

    private static Cell base(Cell cell) {
        return Cell.of("entries", cell.parts().get(1), BASE);
    }

    private static Optional<Ratio> growth(Results results, String subject, Cell cell) {
        List<Double> many = beyondAccesses(results, subject, cell);
        List<Double> few = beyondAccesses(results, subject, base(cell));
        return many.isEmpty() || few.isEmpty() ? Optional.empty() : Optional.of(Ratio.of(many, few));
    }

    /// What a get, or as many as are in flight, take beyond their memory accesses, round by round.
    private static List<Double> beyondAccesses(Results results, String subject, Cell cell) {
        List<Double> gets = results.figures(subject, cell, Metric.P50);
        List<Double> accesses = results.figures(subject + ACCESSES, cell, Metric.P50);
        return IntStream.range(0, Math.min(gets.size(), accesses.size())).mapToObj(i -> gets.get(i) - accesses.get(i)).toList();
    }
}
