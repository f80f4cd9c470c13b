package io.leasehold.benchmarks.workload;

/// A running server, in a process of its own.
public interface Server extends AutoCloseable {
    /// How it is set up, for whoever reads the results.
    String settings();

    @Override
    void close();
}
