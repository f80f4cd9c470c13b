package io.leasehold.benchmarks.command;

import com.google.common.math.Quantiles;
import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.subject.EtcdCluster;
import io.leasehold.benchmarks.subject.LeaseholdQuorum;
import io.leasehold.benchmarks.worker.KillLeader;
import io.leasehold.benchmarks.worker.RunCallers;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.Quorum;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.rdma.Link;
import java.io.IOException;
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

    private record Subject(String name, Quorum quorum, Worker client, List<Double> millis) {
        double median() {
            return Quantiles.median().compute(millis);
        }
    }

    Bar measure() throws Exception {
        List<Subject> subjects = new ArrayList<>();
        String own = ReplicationStage.replicated(link);
        try (ReplicationStage stage = new ReplicationStage(data)) {
            LeaseholdQuorum nodes = stage.nodes(all -> all.startWith("--election-timeout", electionMillis + "ms"));
            subjects.add(new Subject(own, nodes, stage.loadedClient(own, nodes.replicated(link)), new ArrayList<>()));
            Optional<EtcdCluster> etcd = stage.etcd("--election-timeout=" + electionMillis, "--heartbeat-interval=" + electionMillis / 10);
            if (etcd.isPresent()) {
                etcd.get().awaitLeader();
                Worker client = stage.loadedClient(ReplicationStage.ETCD, etcd.get().allMembers());
                subjects.add(new Subject(ReplicationStage.ETCD, etcd.get(), client, new ArrayList<>()));
            }
            for (int kill = 0; kill < kills; kill++) {
                for (Subject subject : subjects) {
                    failOver(subject);
                }
            }
        }
        for (Subject subject : subjects) {
            System.out.printf(Locale.ROOT, "fail-over, %s: median %.0f ms of %s; a write begins every %d ms%n", subject.name,
                    subject.median(), subject.millis.stream().map(one -> Long.toString(Math.round(one))).collect(Collectors.joining(", ")),
                    KillLeader.INTERVAL.toMillis());
        }
        String wanted = own + ": fail-over in at most " + ETCD_RATIO_MAX + " times etcd's time";
        if (subjects.size() == 1) {
            return new Bar(wanted, "-", Bar.Verdict.NOT_MEASURED);
        }
        double ratio = subjects.getFirst().median() / subjects.getLast().median();
        return new Bar(wanted, String.format(Locale.ROOT, "%.3g", ratio),
                ratio <= ETCD_RATIO_MAX ? Bar.Verdict.HOLDS : Bar.Verdict.FALLS_SHORT);
    }

    private void failOver(Subject subject) throws IOException {
        subject.client.perform(new RunCallers(data, true, 1, turn.toNanos()));
        int leader = subject.quorum.awaitLeader();
        subject.millis.add(subject.client.perform(new KillLeader(data, subject.quorum.pid(leader))) / 1e6);
        subject.client.perform(new RunCallers(data, false, 1, turn.toNanos()));
        subject.quorum.start(leader);
        // A member that is still catching up would take processor time from the other subject's turn.
        subject.quorum.awaitLeader();
    }
}
