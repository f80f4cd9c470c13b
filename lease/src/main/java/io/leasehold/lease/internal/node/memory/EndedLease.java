package io.leasehold.lease.internal.node.memory;

/// A lease, or a request for one, that has left the [RangeClaims] of its allocation.
///
/// @param wasOnWhole see [RangeClaims#isOnWhole]
/// @param wasFinal whether the node had closed its word
public record EndedLease(Allocation space, long id, int access, boolean wasOnWhole, boolean wasFinal) {
}
