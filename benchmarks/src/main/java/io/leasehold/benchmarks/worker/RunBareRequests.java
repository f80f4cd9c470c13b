package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.report.Measured;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.Records;

/// Asks an RPC server for a key that it does not have, which takes a SEND each way and hardly any other work.
public record RunBareRequests(long nanos) implements Task<Measured> {
    @Override
    public Measured perform(Workbench workbench) throws Exception {
        MapStore store = workbench.map("empty", 0);
        byte[] key = Records.key(0);
        return Measured.repeat(() -> {
            try {
                store.get(key);
            } catch (Exception e) {
                throw new IllegalStateException(e);
            }
        }, 1, nanos);
    }
}
