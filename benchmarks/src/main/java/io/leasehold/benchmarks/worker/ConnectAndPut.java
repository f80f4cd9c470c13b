package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.workload.EverydayData;

/// Connects, writes one entry, and returns how many nanoseconds that took. Later tasks use the same connection.
public record ConnectAndPut(EverydayData data) implements Task<Long> {
    @Override
    public Long perform(Workbench workbench) throws Exception {
        long startNanos = System.nanoTime();
        EverydaySteps.of(workbench, data).put(0);
        return System.nanoTime() - startNanos;
    }
}
