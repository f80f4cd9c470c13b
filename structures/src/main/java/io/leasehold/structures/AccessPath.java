package io.leasehold.structures;

/// How the operations of a handle reach the node. All paths give the same results and guarantees, and their clients can share a structure.
public enum AccessPath {
    /// One-sided, except where a call saves round trips over TCP.
    AUTOMATIC,
    /// The client runs every operation with one-sided verbs.
    ONE_SIDED,
    /// On any link, the node runs each operation that it can, in one round trip. That needs a single node with this library on its class
    /// path, [Protection#STRUCTURE], no near cache and no acknowledged delivery.
    CALLS
}
