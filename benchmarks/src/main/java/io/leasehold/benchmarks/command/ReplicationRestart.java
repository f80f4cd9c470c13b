package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.report.Bar;
import io.leasehold.benchmarks.subject.EtcdCluster;
import io.leasehold.benchmarks.subject.LeaseholdQuorum;
import io.leasehold.benchmarks.worker.SweepMap;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.rdma.Link;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.ToDoubleFunction;

/// Disk use and the time of a restart, for maps of growing size: after loading, and after overwriting every entry several times.
///
/// A restart follows `kill -9` of all nodes. It lasts from their start until a read has returned and all replicas have caught up. A last
/// one follows a clean stop, and has no target.
///
/// @param sizes in ascending order
record ReplicationRestart(List<Workload> sizes, Link link, int overwrites) {
    /// How much more an entry may cost in the largest map than in the smallest. Snapshots make the cost a sawtooth, not a line.
    private static final double PER_ENTRY_MAX = 1.5;
    /// A node reads a snapshot, and a log that is at most as long.
    private static final int RESTART_HISTORY_MAX = 2;
    /// It also writes the next snapshot before it deletes these two.
    private static final int DISK_HISTORY_MAX = 3;
    private static final int ETCD_RATIO_MAX = 2;

    private record Cost(double mebibytes, double seconds) {
    }

    /// @param overwritten its disk use is the highest after any pass
    private record Row(long entries, Cost loaded, Cost overwritten) {
    }

    List<Bar> measure() throws Exception {
        List<Row> rows = new ArrayList<>();
        for (Workload data : sizes) {
            rows.add(measure(data));
        }
        List<Bar> targets = new ArrayList<>(judge("restart time", rows, Cost::seconds, RESTART_HISTORY_MAX));
        targets.addAll(judge("disk use", rows, Cost::mebibytes, DISK_HISTORY_MAX));
        targets.add(besideEtcd(sizes.getLast(), rows.getLast().loaded.seconds));
        return targets;
    }

    private static Bar besideEtcd(Workload data, double ownSeconds) throws Exception {
        String wanted = String.format(Locale.ROOT, "restart of %,d entries in at most %d times etcd's", data.entries(), ETCD_RATIO_MAX);
        try (ReplicationStage stage = new ReplicationStage(data)) {
            Optional<EtcdCluster> etcd = stage.etcd("--max-txn-ops=" + SweepMap.BATCH);
            if (etcd.isEmpty()) {
                return new Bar(wanted, "-", Bar.Verdict.NOT_MEASURED);
            }
            stage.client(ReplicationStage.ETCD, etcd.get().leaderOnly()).perform(new SweepMap(data, true, 0, data.entries()));
            etcd.get().awaitLeader();
            etcd.get().killAll();
            long start = System.nanoTime();
            ReplicationStage.startAll(etcd.get());
            // This includes a read at each member. A client would add the pauses between its attempts to connect.
            etcd.get().awaitLeader();
            double seconds = (System.nanoTime() - start) / 1e9;
            return new Bar(wanted, String.format(Locale.ROOT, "%.2f: %.1f s beside %.1f s", ownSeconds / seconds, ownSeconds, seconds),
                    verdict(true, ownSeconds <= ETCD_RATIO_MAX * seconds));
        }
    }

    private Row measure(Workload data) throws Exception {
        try (ReplicationStage stage = new ReplicationStage(data)) {
            LeaseholdQuorum nodes = stage.nodes();
            Worker client = stage.client(ReplicationStage.replicated(link), nodes.replicated(link));
            Cost loaded = new Cost(write(data, 0, nodes, client), restart(data, 0, nodes, client));
            double mebibytes = 0;
            for (int version = 1; version <= overwrites; version++) {
                mebibytes = Math.max(mebibytes, write(data, version, nodes, client));
            }
            Cost overwritten = new Cost(mebibytes, restart(data, overwrites, nodes, client));
            long start = System.nanoTime();
            nodes.stopAll();
            String what = String.format(Locale.ROOT, "clean stop in %.1f s, start", (System.nanoTime() - start) / 1e9);
            double _ = start(what, data, overwrites, nodes, client);
            return new Row(data.entries(), loaded, overwritten);
        }
    }

    /// Writes every entry, and returns the disk use of a node in MiB.
    private static double write(Workload data, int version, LeaseholdQuorum nodes, Worker client) throws Exception {
        long start = System.nanoTime();
        client.perform(new SweepMap(data, true, version, data.entries()));
        double seconds = (System.nanoTime() - start) / 1e9;
        nodes.awaitLeader();
        double mebibytes = (double) nodes.diskBytes() / (1 << 20);
        System.out.printf(Locale.ROOT, "%,d entries, pass %d: written in %.1f s, %.1f MiB on a node's disk%n", data.entries(), version + 1,
                seconds, mebibytes);
        return mebibytes;
    }

    private static double restart(Workload data, int version, LeaseholdQuorum nodes, Worker client) throws Exception {
        nodes.killAll();
        return start("restart", data, version, nodes, client);
    }

    private static double start(String what, Workload data, int version, LeaseholdQuorum nodes, Worker client) throws Exception {
        long start = System.nanoTime();
        ReplicationStage.startAll(nodes);
        client.perform(new SweepMap(data, false, version, 1));
        nodes.awaitLeader();
        double seconds = (System.nanoTime() - start) / 1e9;
        long verified = client.perform(new SweepMap(data, false, version, data.entries()));
        System.out.printf(Locale.ROOT, "%,d entries, pass %d: %s in %.1f s, %,d values verified%n", data.entries(), version + 1, what,
                seconds, verified);
        return seconds;
    }

    private List<Bar> judge(String what, List<Row> rows, ToDoubleFunction<Cost> figure, int historyMax) {
        List<Bar> targets = new ArrayList<>();
        Row small = rows.getFirst();
        Row large = rows.getLast();
        double data = (double) large.entries / small.entries;
        double growth = Math.max(figure.applyAsDouble(large.loaded) / figure.applyAsDouble(small.loaded),
                figure.applyAsDouble(large.overwritten) / figure.applyAsDouble(small.overwritten));
        targets.add(new Bar(what + " is linear in the data: at most " + PER_ENTRY_MAX + " times as much for each entry",
                String.format(Locale.ROOT, "%.2f times as much for %.1f times the entries", growth, data),
                verdict(data > 1, growth <= PER_ENTRY_MAX * data)));
        for (Row row : rows) {
            double ratio = figure.applyAsDouble(row.overwritten) / figure.applyAsDouble(row.loaded);
            // With fewer passes than the limit, even a node that kept its whole history would pass.
            targets.add(new Bar(String.format(Locale.ROOT, "%s of %,d entries does not follow the history: at most %d times as much", what,
                    row.entries, historyMax), String.format(Locale.ROOT, "%.2f times as much for %d times the writes", ratio,
                            overwrites + 1), verdict(overwrites + 1 > historyMax, ratio <= historyMax)));
        }
        return targets;
    }

    private static Bar.Verdict verdict(boolean canTell, boolean holds) {
        return !canTell ? Bar.Verdict.NOT_MEASURED : holds ? Bar.Verdict.HOLDS : Bar.Verdict.FALLS_SHORT;
    }
}
