package io.leasehold.benchmarks.command;

import static io.leasehold.benchmarks.command.ReplicationStage.RATIS;

import com.google.common.base.Splitter;
import com.google.common.net.HostAndPort;
import com.google.common.primitives.Doubles;
import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.subject.BareRatis;
import io.leasehold.benchmarks.subject.LeaseholdQuorum;
import io.leasehold.benchmarks.worker.RunCallers;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.Distribution;
import io.leasehold.benchmarks.workload.Mix;
import io.leasehold.benchmarks.workload.Quorum;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.rdma.Link;
import io.leasehold.testsupport.internal.ProcessMeter;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Progress;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Rounds;
import io.leasehold.testsupport.rounds.Spread;
import io.leasehold.testsupport.rounds.Trial;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// What one write costs the three members of a replicated map together, and those of bare Ratis.
record ReplicationCounts(List<Integer> writers, int rounds, Duration warmUp, Duration turn) {
    private static final int SHORT_BYTES = 100;
    private static final int LONG_BYTES = 64 << 10;
    /// So few keep the snapshots short, whose cost depends on the map and not on the way of a write.
    private static final int KEYS = 16;
    /// The nodes get the memory for so many long values, since replaced ones wait in quarantine.
    private static final int ROOM_VALUES = 1024;
    /// Threads that wait less often for each write go unlisted.
    private static final double LISTED_WAITS_MIN = 0.1;

    private record Subject(String name, Worker client, ProcessMeter meter, List<String> members) {
        Set<Integer> ports() {
            return members.stream().map(member -> HostAndPort.fromString(member).getPort()).collect(Collectors.toSet());
        }
    }

    /// One subject with one length of values and one number of writers.
    private static final class Row {
        final Subject subject;
        final int valueBytes;
        final int writers;
        final Cell cell;
        /// For each write, in each turn.
        final List<Double> waits = new ArrayList<>();
        final List<Double> allocatedBytes = new ArrayList<>();
        /// Of the last turn.
        String waitsByThread = "";
        double messages;
        double syncs;

        Row(Subject subject, int valueBytes, int writers) {
            this.subject = subject;
            this.valueBytes = valueBytes;
            this.writers = writers;
            cell = Cell.of("map", "counts", valueBytes + " B", writers + " in flight");
        }

        Measured write(long nanos) throws Exception {
            return subject.client.perform(new RunCallers(data(valueBytes, KEYS), true, writers, nanos));
        }

        void countEffort(long nanos, Trial.Sink sink) throws Exception {
            List<Measured> run = new ArrayList<>();
            ProcessMeter.Effort effort = subject.meter.effort(() -> run.add(write(nanos)));
            double writes = (double) run.getFirst().operations();
            run.getFirst().report(true, sink);
            sink.add(Metric.CPU_MICROS, effort.cpuNanos() / 1e3 / writes);
            waits.add(effort.allWaits() / writes);
            allocatedBytes.add(effort.allocatedBytes() / writes);
            waitsByThread = effort.waits().entrySet().stream().filter(kind -> kind.getValue() / writes >= LISTED_WAITS_MIN)
                    .map(kind -> String.format(Locale.ROOT, "%s %.1f", kind.getKey(), kind.getValue() / writes))
                    .collect(Collectors.joining(", "));
        }

        void countTraffic(long nanos) throws Exception {
            List<Measured> run = new ArrayList<>();
            ProcessMeter.Traffic traffic = subject.meter.traffic(subject.ports(), () -> run.add(write(nanos)));
            messages = (double) traffic.messages() / run.getFirst().operations();
            syncs = (double) traffic.syncs() / run.getFirst().operations();
        }

        Trial trial() {
            return new Trial(subject.name, cell, new Trial.Body() {
                @Override
                public void run(long nanos, Trial.Sink sink) throws Exception {
                    countEffort(nanos, sink);
                }

                @Override
                public void warmUp(long nanos) throws Exception {
                    Measured _ = write(nanos);
                }
            });
        }

        double median(Results results, Metric metric) {
            return results.median(subject.name, cell, metric);
        }
    }

    private static Workload data(int valueBytes, int keys) {
        return new Workload(Mix.C, Distribution.UNIFORM, valueBytes, keys);
    }

    void measure() throws Exception {
        if (!Files.isDirectory(Path.of("/proc/self/task"))) {
            System.out.println("only Linux counts the context switches of each thread");
            return;
        }
        try (ReplicationStage stage = new ReplicationStage(data(LONG_BYTES, ROOM_VALUES))) {
            List<Subject> subjects = start(stage);
            List<Row> rows = new ArrayList<>();
            for (int valueBytes : List.of(SHORT_BYTES, LONG_BYTES)) {
                writers.forEach(count -> subjects.forEach(subject -> rows.add(new Row(subject, valueBytes, count))));
            }
            Results results = new Rounds(rows.stream().map(Row::trial).toList(), rounds, new Progress(System.err)).run(warmUp, turn);
            // The recorder comes last, because its start discards compiled code. Its first turn bears that start, and does not count.
            for (Row row : rows.subList(0, subjects.size())) {
                row.countTraffic(turn.toNanos());
            }
            for (Row row : rows) {
                row.countTraffic(turn.toNanos());
            }
            print(rows, results);
        }
    }

    private static List<Subject> start(ReplicationStage stage) throws Exception {
        LeaseholdQuorum nodes = stage.nodes(LeaseholdQuorum::allowMeter);
        BareRatis ratis = stage.bareRatis();
        String own = ReplicationStage.replicated(Link.TCP);
        return List.of(new Subject(RATIS, stage.client(RATIS, ratis), stage.meter(ratis.pids()), ratis.members()),
                new Subject(own, stage.client(own, nodes.replicated(Link.TCP)),
                        stage.meter(IntStream.range(0, Quorum.MEMBERS).mapToObj(nodes::pid).toList()),
                        Splitter.on(',').splitToList(nodes.addresses())));
    }

    /// A round that does not count comes first.
    private double medianOfRounds(List<Double> turns) {
        return Spread.of(Doubles.toArray(turns.subList(turns.size() - rounds, turns.size()))).median();
    }

    private void print(List<Row> rows, Results results) {
        System.out.printf("%8s %7s  %-15s %9s %9s %7s %9s %10s %6s %8s %6s%n", "value", "writers", "", "writes/s", "p50 µs", "CPU µs",
                "hand-offs", "allocated", "copies", "messages", "syncs");
        for (Row row : rows) {
            double allocated = medianOfRounds(row.allocatedBytes);
            System.out.printf(Locale.ROOT, "%,6d B %7d  %-15s %,9.0f %,9.0f %,7.0f %9.2f %,10.0f %6s %8.3f %6.3f%n", row.valueBytes,
                    row.writers, row.subject.name, row.median(results, Metric.RATE), row.median(results, Metric.P50),
                    row.median(results, Metric.CPU_MICROS), medianOfRounds(row.waits), allocated,
                    row.valueBytes == LONG_BYTES ? String.format(Locale.ROOT, "%.1f", allocated / LONG_BYTES) : "",
                    row.messages, row.syncs);
        }
        System.out.println("""
                From CPU on, a figure is for one write and for the three members together, without the client. Hand-offs are voluntary
                context switches, which include the waits for the disk. Copies are the allocated bytes over the value's length.
                Hand-offs by thread, in the last round:""");
        rows.stream().filter(row -> !row.waitsByThread.isEmpty())
                .forEach(row -> System.out.printf("%s, %s: %s%n", row.cell.name(), row.subject.name, row.waitsByThread));
    }
}
