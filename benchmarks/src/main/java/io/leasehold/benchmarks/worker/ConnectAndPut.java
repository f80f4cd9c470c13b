package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.workload.EverydayStore;

/// Connects, writes one entry, and returns how many nanoseconds that took. Later tasks use the same store.
public record ConnectAndPut(EverydayStore.Opener server) implements Task<Long> {
    @Override
    public Long perform(Workbench workbench) throws Exception {
        long startNanos = System.nanoTime();
        RunEveryday.store(workbench, server, 1).put("connected", new byte[1]);
        return System.nanoTime() - startNanos;
    }
}
