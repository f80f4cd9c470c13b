package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.report.Report;
import io.leasehold.benchmarks.subject.LeaseholdObjects;
import io.leasehold.benchmarks.subject.RedisObjects;
import io.leasehold.benchmarks.worker.RunObjects;
import io.leasehold.benchmarks.worker.Unconnected;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.Distribution;
import io.leasehold.benchmarks.workload.Mix;
import io.leasehold.benchmarks.workload.ObjectWorkload;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Progress;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Rounds;
import io.leasehold.testsupport.rounds.Trial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Each [ObjectWorkload] on nodes that apply serially, on nodes that apply in parallel, and on Redis, in interleaved rounds.
record ObjectWorkloads(int threads, int items, long seed, int rounds, Duration warmUp) {
    static final String SERIAL = "serial";
    static final String PARALLEL = "parallel";

    private static final Duration TURN = Duration.ofMillis(800);
    /// The nodes get room for so many bytes of each item, since the graph grows while it is measured.
    private static final int ITEM_BYTES = 1024;
    private static final int ROOM_ITEMS_MIN = 100_000;

    List<Bar> measure() throws Exception {
        Workload room = new Workload(Mix.C, Distribution.UNIFORM, ITEM_BYTES, Math.max(items, ROOM_ITEMS_MIN));
        try (ReplicationStage first = new ReplicationStage(room); ReplicationStage second = new ReplicationStage(room)) {
            Map<String, ObjectWorkload.Opener> subjects = new LinkedHashMap<>();
            subjects.put(SERIAL, LeaseholdObjects.at(first.nodes(nodes -> nodes.applyOn(1)).addresses()));
            subjects.put(PARALLEL, LeaseholdObjects.at(second.nodes(nodes -> nodes.applyOn(threads)).addresses()));
            second.redis().ifPresent(redis -> subjects.put(ReplicationStage.REDIS, RedisObjects.at(redis)));
            List<Trial> trials = new ArrayList<>();
            for (Map.Entry<String, ObjectWorkload.Opener> subject : subjects.entrySet()) {
                Worker client = second.client(subject.getKey(), new Unconnected());
                Stream.of(ObjectWorkload.values()).forEach(workload -> trials.add(new Trial(subject.getKey(), cell(workload),
                        (nanos, sink) -> client.perform(new RunObjects(subject.getValue(), workload, items, seed, nanos))
                                .report(true, sink))));
            }
            Results results = new Rounds(trials, rounds, new Progress(System.err)).run(warmUp, TURN);
            new Report("workloads", results)
                    .print(System.out, (subject, _) -> Optional.of(ReplicationStage.REDIS).filter(redis -> !redis.equals(subject)));
            return Stream.of(ObjectWorkload.values()).flatMap(workload -> Stream.of(
                    Bar.atLeast("parallel apply at the rate of Redis", 1, List.of(cell(workload)),
                            cell -> results.advantage(PARALLEL, ReplicationStage.REDIS, cell, Metric.RATE)),
                    Bar.atLeast("parallel apply at 1.3 times the rate of serial", 1.3, List.of(cell(workload)),
                            cell -> results.advantage(PARALLEL, SERIAL, cell, Metric.RATE)))).toList();
        }
    }

    private static Cell cell(ObjectWorkload workload) {
        return Cell.of("3 replicas", RunObjects.CALLERS + " callers", workload.name().toLowerCase(Locale.ROOT));
    }
}
