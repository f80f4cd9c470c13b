package io.leasehold.lease.internal.names;

import java.util.List;

/// What a cluster's session knows of the members, and how an operator changes them. Thread-safe.
public interface Roster {
    /// The nodes that have the catalogue. The session may not know all of them.
    List<Integer> registrars();

    /// The node that has the unreplicated locks and their names.
    int lockNode();

    /// Whether the node may get new memory.
    boolean isActive(int node);

    boolean hasLeft(int node);

    /// Whether nothing suggests that the node is down.
    boolean seemsWell(int node);

    /// Whether a node is new enough to keep a roster, and to let a heap move.
    boolean offersMoves(int node);

    /// Learns what the registrars that respond know.
    void refresh();

    /// Makes members of the nodes that the program has named or discovered, and tells all members.
    void admitAll();

    /// Tells all members that `node` gets nothing new.
    void retire(int node);

    /// Tells all members that `node` has left.
    ///
    /// @param mayBeDown whether to go on if it does not respond
    /// @throws io.leasehold.lease.LeaseConflictException while it has a lock that is in use
    void remove(int node, boolean mayBeDown);
}
