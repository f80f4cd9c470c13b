package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.subject.EtcdCluster;
import io.leasehold.benchmarks.subject.LeaseholdQuorum;
import io.leasehold.benchmarks.worker.KillLeader;
import io.leasehold.benchmarks.worker.RunCallers;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.Quorum;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.rdma.Link;
import io.leasehold.testsupport.rounds.Cell;
import io.leasehold.testsupport.rounds.Metric;
import io.leasehold.testsupport.rounds.Results;
import io.leasehold.testsupport.rounds.Rounds;
import io.leasehold.testsupport.rounds.Trial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Collectors;

/// The time from `kill -9` of the leader to the next acknowledged write, beside etcd's. The subjects take turns.
///
/// @param turn how long a subject writes before each kill, and verifies after it
record ReplicationFailover(Workload data, Link link, int kills, Duration turn, int electionMillis) {
    private static final double ETCD_RATIO_MAX = 1;
    private static final Cell KILL = Cell.of("map", "fail-over", "kill of the leader");

    Bar measure() throws Exception {
        List<Trial> trials = new ArrayList<>();
        Results results = new Results();
        String own = ReplicationStage.replicated(link);
        try (ReplicationStage stage = new ReplicationStage(data)) {
            LeaseholdQuorum nodes = stage.nodes(all -> all.startWith("--election-timeout", electionMillis + "ms"));
            trials.add(failOver(own, nodes, stage.loadedClient(own, nodes.replicated(link))));
            Optional<EtcdCluster> etcd = stage.etcd("--election-timeout=" + electionMillis, "--heartbeat-interval=" + electionMillis / 10);
            if (etcd.isPresent()) {
                etcd.get().awaitLeader();
                Worker client = stage.loadedClient(ReplicationStage.ETCD, etcd.get().allMembers());
                trials.add(failOver(ReplicationStage.ETCD, etcd.get(), client));
            }
            Rounds.inTurns(trials, 0, kills, turn, results);
        }
        for (String subject : results.subjects(KILL)) {
            System.out.printf(Locale.ROOT, "fail-over, %s: median %.0f ms of %s; a write begins every %d ms%n", subject,
                    results.median(subject, KILL, Metric.MICROS) / 1e3, results.figures(subject, KILL, Metric.MICROS).stream()
                            .map(one -> Long.toString(Math.round(one / 1e3))).collect(Collectors.joining(", ")),
                    KillLeader.INTERVAL.toMillis());
        }
        String wanted = own + ": fail-over in at most " + ETCD_RATIO_MAX + " times etcd's time";
        if (trials.size() == 1) {
            return new Bar(wanted, "-", Bar.Verdict.NOT_MEASURED);
        }
        double ratio = results.median(own, KILL, Metric.MICROS) / results.median(ReplicationStage.ETCD, KILL, Metric.MICROS);
        return new Bar(wanted, String.format(Locale.ROOT, "%.3g", ratio),
                ratio <= ETCD_RATIO_MAX ? Bar.Verdict.HOLDS : Bar.Verdict.FALLS_SHORT);
    }

    private Trial failOver(String subject, Quorum quorum, Worker client) {
        return new Trial(subject, KILL, (nanos, sink) -> {
            client.perform(new RunCallers(data, true, 1, nanos));
            int leader = quorum.awaitLeader();
            sink.add(Metric.MICROS, client.perform(new KillLeader(data, quorum.pid(leader))) / 1e3);
            client.perform(new RunCallers(data, false, 1, nanos));
            quorum.start(leader);
            // A member that is still catching up would take processor time from the other subject's turn.
            quorum.awaitLeader();
        });
    }
}
