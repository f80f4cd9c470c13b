package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.Records;
import io.leasehold.benchmarks.workload.Requests;
import io.leasehold.benchmarks.workload.Workload;
import java.util.concurrent.atomic.AtomicLong;

/// Writes, or reads and verifies, the first `count` entries of a map in batches. Each version has other values, so a stale one is caught.
public record SweepMap(Workload data, boolean writes, int version, long count) implements Task<Long> {
    public static final int BATCH = 1000;
    /// A single caller would leave the nodes idle during each sync.
    private static final int CALLERS = 16;

    @Override
    public Long perform(Workbench workbench) throws Exception {
        MapStore store = workbench.map(data.map(), data.entries());
        AtomicLong next = new AtomicLong();
        Crowd.run(CALLERS, () -> sweep(store, next));
        return count;
    }

    private void sweep(MapStore store, AtomicLong next) throws Exception {
        Records records = new Records(data.valueBytes());
        Requests requests = new Requests();
        long offset = version * data.entries();
        for (long first = next.getAndAdd(BATCH); first < count; first = next.getAndAdd(BATCH)) {
            requests.clear();
            for (long entry = first; entry < Math.min(count, first + BATCH); entry++) {
                if (writes) {
                    requests.addWrite(Records.key(entry), records.value(offset + entry));
                } else {
                    requests.addRead(Records.key(entry));
                }
            }
            store.execute(requests);
            for (int i = 0; i < requests.reads().size(); i++) {
                records.check(offset + first + i, requests.found(i));
            }
        }
    }
}
