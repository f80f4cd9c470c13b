package io.leasehold.lease.internal.resident;

/// Brings the engine that a node runs directly on its own memory. Each node finds at most one by [java.util.ServiceLoader], and has its
/// own instance. Thread-safe.
public interface ResidentProvider {
    /// The name by which clients call the engine over a call queue pair.
    String name();

    /// The address that the stored formats give to the first byte of a node's memory.
    long firstAddress(int node);

    /// Makes the engine of one heap. It must not access `memory` yet.
    Resident attach(ResidentMemory memory);
}
