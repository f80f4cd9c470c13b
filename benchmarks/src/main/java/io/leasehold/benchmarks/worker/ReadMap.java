package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.Records;
import io.leasehold.benchmarks.workload.Requests;
import io.leasehold.benchmarks.workload.Workload;

/// Reads each entry of a map once, so that the client knows where it is: what it remembers from filling the map led there before the map
/// grew.
public record ReadMap(Workload workload) implements Task<Long> {
    private static final int DEPTH = 64;

    @Override
    public Long perform(Workbench workbench) throws Exception {
        MapStore store = workbench.map(workload.map(), workload.entries());
        Records records = new Records(workload.valueBytes());
        Requests requests = new Requests();
        for (long first = 0; first < workload.entries(); first += DEPTH) {
            requests.clear();
            int count = (int) Math.min(DEPTH, workload.entries() - first);
            for (int i = 0; i < count; i++) {
                requests.addRead(Records.key(first + i));
            }
            store.execute(requests);
            for (int i = 0; i < count; i++) {
                records.check(first + i, requests.found(i));
            }
        }
        return workload.entries();
    }
}
