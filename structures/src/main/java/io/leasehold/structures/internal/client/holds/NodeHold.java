package io.leasehold.structures.internal.client.holds;

/// Represents a hold that one volatile node has granted.
public interface NodeHold extends Hold {
    /// Whether the node has said that it knew of no cluster when the hold began.
    boolean hasFoundNodeAlone();

    /// Has `action` run once, on a thread of the library, when a renewal finds that the node knows of a cluster. A lease never does.
    ///
    /// @return what withdraws the action
    default Runnable whenAmongPeers(Runnable action) {
        return () -> { };
    }
}
