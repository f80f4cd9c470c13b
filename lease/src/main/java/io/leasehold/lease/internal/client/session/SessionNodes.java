package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.Placement;
import io.leasehold.lease.internal.names.Roster;
import io.leasehold.lease.internal.protocol.ControlMessage.Standing;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The nodes that a session is connected to.
public sealed interface SessionNodes extends AutoCloseable permits OneNode, ClusterNodes, ClusterSuccessor {
    /// The part of the session at a node, which is connected again if it was idle.
    ///
    /// @throws NodeUnavailableException if it cannot be reached
    /// @throws IllegalArgumentException if the session is not meant to reach it
    SessionCore at(int node);

    /// The sessions at a node, of which the last may be idle, or `null` if [#at] has yet to find them. It does not wait.
    ///
    /// @throws IllegalArgumentException if the session is not meant to reach the node
    @Nullable ResumableSession known(int node);

    /// The life whose round trips tell best how far a node is. It does not wait.
    default SessionLife nearest(int node) {
        ResumableSession known = known(node);
        return known != null ? known.life() : any().life();
    }

    /// The only node. Its session may be idle, so a caller that needs the connection [holds][ResumableSession#hold()] it.
    ///
    /// @throws IllegalStateException if there may be several, naming `operation`
    SessionCore only(String operation);

    /// The first session at any one node; it may have ended.
    SessionCore any();

    /// The nodes to try one after the other for new memory.
    List<Integer> order(Placement placement);

    /// Whether there is nothing against trying `node` first.
    boolean seemsWell(int node);

    /// The nodes that the session knows, whether connected or not, by number.
    List<Integer> numbers();

    /// The members, if the session is connected to a cluster.
    default Roster roster() {
        throw new IllegalStateException("the session is connected to one node, and has no roster");
    }

    /// Learns from what a node has just stated, as [Roster#compare] does, and returns whether the node is informed.
    ///
    /// @throws NodeUnavailableException if the session must take the node for down
    default boolean learnFrom(SessionCore core, Standing stated) {
        throw new IllegalStateException("the session is connected to one node, and has no roster");
    }

    /// The same nodes, each with a session that is open; see [Session#successor].
    SessionNodes successor(long timeoutNanos);

    boolean isClosed();

    @Override
    void close();
}
