package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;

/// For a worker whose tasks connect by themselves, because they measure that too.
public record Unconnected() implements Connector, Client {
    @Override
    public Client connect() {
        return this;
    }

    @Override
    public MapStore map(String name, long entries) {
        throw new IllegalStateException("this worker has no connection");
    }

    @Override
    public QueueStore queue(String name) {
        throw new IllegalStateException("this worker has no connection");
    }

    @Override
    public void close() {
        // The process ends next.
    }
}
