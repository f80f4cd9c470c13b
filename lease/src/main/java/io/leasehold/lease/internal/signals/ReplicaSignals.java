package io.leasehold.lease.internal.signals;

import java.util.List;

/// What the replicas of a durable node add to its signals. No method waits for another node. Thread-safe.
public interface ReplicaSignals {
    /// A sentence for each reason why the member cannot stand in for another; none if it is ready. It does not block.
    List<String> obstacles();

    /// What the replicas have allocated of the node's memory.
    long allocatedBytes();

    /// The free memory that only they may take.
    long reservedBytes();

    List<LimitUsage> limits();
}
