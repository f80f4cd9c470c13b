package io.leasehold.lease.internal.client.session;

import io.leasehold.rdma.EndpointAddress;

/// Where a session finds its node. Thread-safe.
@FunctionalInterface
public interface Route {
    EndpointAddress get();

    /// Moves on to the next address at which the node may be, if there is another.
    default void noteFailure() {
    }
}
