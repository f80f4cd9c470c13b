package io.leasehold.benchmarks.command;

import static io.leasehold.benchmarks.command.ReplicationStage.ETCD;
import static io.leasehold.benchmarks.command.ReplicationStage.REDIS;
import static io.leasehold.benchmarks.command.ReplicationStage.replicated;
import static io.leasehold.benchmarks.command.ReplicationStage.unreplicated;

import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.report.Report;
import io.leasehold.benchmarks.subject.EtcdCluster;
import io.leasehold.benchmarks.subject.LeaseholdQuorum;
import io.leasehold.benchmarks.worker.RunCallers;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.rdma.Link;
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
import java.util.Map;
import java.util.Optional;

/// Reads and writes of a replicated map beside its baselines, in interleaved rounds.
record ReplicationSpeed(Workload data, List<Link> links, int rounds, Duration warmUp, Duration turn) {
    private static final int MANY = 64;

    List<Bar> reads() throws Exception {
        Results results = measure(false);
        List<Cell> cells = List.of(cell(false, 1), cell(false, MANY));
        List<Bar> targets = new ArrayList<>();
        for (Link link : links) {
            String own = replicated(link);
            targets.add(Bar.atLeast(own + ": reads at 0.9 of an unreplicated map's rate", 0.9, cells,
                    cell -> results.advantage(own, unreplicated(link), cell, Metric.RATE)));
            targets.add(Bar.atLeast(own + ": reads at 10 times the rate of etcd's linearizable reads", 10, cells,
                    cell -> results.advantage(own, ETCD, cell, Metric.RATE)));
        }
        return targets;
    }

    List<Bar> writes() throws Exception {
        Results results = measure(true);
        List<Cell> many = List.of(cell(true, MANY));
        List<Bar> targets = new ArrayList<>();
        for (Link link : links) {
            String own = replicated(link);
            targets.add(Bar.atMost(own + ": p50 of one writer at most 1 times etcd's", 1, List.of(cell(true, 1)),
                    cell -> results.ratio(own, cell, ETCD, cell, Metric.P50)));
            targets.add(Bar.atLeast(own + ": " + MANY + " writes in flight at 3 times the rate of etcd", 3, many,
                    cell -> results.advantage(own, ETCD, cell, Metric.RATE)));
            targets.add(Bar.atLeast(own + ": " + MANY + " writes in flight at the rate of Redis", 1, many,
                    cell -> results.advantage(own, REDIS, cell, Metric.RATE)));
        }
        return targets;
    }

    private static Cell cell(boolean writes, int callers) {
        return Cell.of("map", writes ? "writes" : "reads", callers + " in flight");
    }

    private Results measure(boolean writes) throws Exception {
        try (ReplicationStage stage = new ReplicationStage(data)) {
            Map<String, Worker> clients = new LinkedHashMap<>();
            for (Map.Entry<String, Connector> subject : start(stage, writes).entrySet()) {
                clients.put(subject.getKey(), stage.loadedClient(subject.getKey(), subject.getValue()));
            }
            List<Trial> trials = new ArrayList<>();
            for (int callers : List.of(1, MANY)) {
                clients.forEach((subject, client) -> trials.add(new Trial(subject, cell(writes, callers),
                        (nanos, sink) -> client.perform(new RunCallers(data, writes, callers, nanos)).report(true, sink))));
            }
            Results results = new Rounds(trials, rounds, new Progress(System.err)).run(warmUp, turn);
            if (writes) {
                for (Worker client : clients.values()) {
                    client.perform(new RunCallers(data, false, MANY, turn.toNanos()));
                }
            }
            new Report("replication", results).print(System.out, (subject, _) -> Optional.of(ETCD).filter(etcd -> !etcd.equals(subject)));
            return results;
        }
    }

    private Map<String, Connector> start(ReplicationStage stage, boolean writes) throws Exception {
        Map<String, Connector> subjects = new LinkedHashMap<>();
        LeaseholdQuorum nodes = stage.nodes();
        for (Link link : links) {
            subjects.put(replicated(link), nodes.replicated(link));
            if (!writes) {
                subjects.put(unreplicated(link), nodes.unreplicated(link));
            }
        }
        Optional<EtcdCluster> etcd = stage.etcd();
        if (etcd.isPresent()) {
            subjects.put(ETCD, etcd.get().leaderOnly());
        }
        if (writes) {
            stage.redis().ifPresent(redis -> subjects.put(REDIS, redis));
        }
        return subjects;
    }
}
