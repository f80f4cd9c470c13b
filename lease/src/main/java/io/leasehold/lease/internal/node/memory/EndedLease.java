package io.leasehold.lease.internal.node.memory;

/// A lease, or a request for one, that has left the [Claims] of its allocation.
///
/// @param wasOnWhole see [Claims#isOnWhole]
/// @param wasFinal whether the node had closed its word
public record EndedLease(Allocation space, long id, int access, boolean wasOnWhole, boolean wasFinal) {
}
