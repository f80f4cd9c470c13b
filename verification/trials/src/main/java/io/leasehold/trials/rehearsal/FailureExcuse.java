package io.leasehold.trials.rehearsal;

/// A reason for which a call may fail.
enum FailureExcuse {
    /// It excuses only the structures that have no majority without that node.
    ONE_NODE_AWAY,
    OUTAGE,
    /// It excuses only unreplicated structures.
    VOLATILE_OUTAGE,
    SHORTAGE,
    REFUSAL,
    /// A new structure may want more replicas than the cluster has members left.
    FEWER_MEMBERS
}
