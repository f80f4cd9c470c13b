package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.internal.client.control.QueriedNode;
import io.leasehold.lease.internal.protocol.ControlMessage.Request;
import io.leasehold.rdma.EndpointAddress;
import java.util.List;

/// Where a session finds its node. Thread-safe.
@FunctionalInterface
public interface Route {
    EndpointAddress get();

    /// Moves on to the next address at which the node may be, if there is another.
    default void noteFailure() {
    }

    /// What [#admit] is likely to ask, in that order. A new session sends it along with its introduction.
    default List<Request> questions() {
        return List.of();
    }

    /// Sees each new session before anybody uses it.
    ///
    /// @throws io.leasehold.lease.NodeUnavailableException if the route has led to a node that must be taken for down
    default void admit(QueriedNode node) {
    }

    /// As [#admit], and after it, if the client had lost this very run of the node. The cluster may have gone on without it meanwhile.
    default void readmit(QueriedNode node, int number) {
    }
}
