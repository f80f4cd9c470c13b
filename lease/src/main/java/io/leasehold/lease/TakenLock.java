package io.leasehold.lease;

import io.leasehold.rdma.internal.shared.InternalApi;

/// A lock that the node has taken for a client.
///
/// @param lease on its first cell
/// @param hasPeers whether the node knew of a cluster then
/// @hidden
@InternalApi
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know this standard tag.
public record TakenLock(NamedMemory memory, Lease lease, long token, boolean hasPeers) {
}
