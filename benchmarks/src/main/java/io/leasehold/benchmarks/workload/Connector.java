package io.leasehold.benchmarks.workload;

import java.io.Serializable;
import java.util.List;

/// How a process of clients reaches the server that holds maps and queues; goes from process to process.
public interface Connector extends Serializable {
    Client connect() throws Exception;

    default boolean hasIdioms() {
        return false;
    }

    /// What the JVM of such a client needs.
    default List<String> javaOptions() {
        return List.of();
    }
}
