package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.internal.protocol.RefusedException;
import io.leasehold.rdma.RdmaException;

/// What opens the node's memory to sessions: to each lease its range, to each session its row of lease words. [WindowBacking] does
/// it by memory windows, [RegionBacking] by memory regions.
///
/// Each server thread has one, for its own sessions.
public sealed interface Backing permits WindowBacking, RegionBacking {
    /// A session begins.
    ///
    /// @throws RdmaException if the device has no room for it
    void enter(Grantee session);

    /// A session has ended, and all its openings are released.
    ///
    /// @return whether nothing is left of it; if not, this must be called again
    boolean leave(Grantee session);

    /// Where the data queue pairs of a session are to be made.
    DataDomain domain(Grantee session);

    /// An opening that is not open yet.
    ///
    /// @throws RefusedException if there is no room for it
    Opening take(Grantee session) throws RefusedException;

    /// Has a range opened on the session's active queue pair.
    void open(Grantee session, Opening opening, long offset, long lengthBytes, int access);

    /// Has the session's row of lease words opened, for atomics only.
    void openRow(Grantee session, Opening opening);

    /// Has it closed, if that goes together with others; [#release] does what is left.
    void close(Grantee session, Opening opening);

    /// Gives back all that it is made of. Until this has answered `true` its key may still open the range.
    ///
    /// @return whether the key is dead; if not, this must be called again
    boolean release(Opening opening);

    /// Carries out what openings were told.
    void run();

    /// Openings that are taken and not released.
    int inUse();

    /// A key that opens all memory to a session, with all rights, until the session ends.
    ///
    /// @throws RefusedException if there is no room for it
    int unprotectedKey(Grantee session) throws RefusedException;
}
