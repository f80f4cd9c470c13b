package io.leasehold.lease.internal.node.fabric;

import org.jspecify.annotations.Nullable;

/// A session as a [Backing] sees it. Backings tell sessions apart by identity, except that [Backing#open] and [Backing#close] ask only for
/// the queue pair. Only the session's server thread calls it.
public interface Grantee {
    /// The session's lease words.
    WordRow row();

    /// The rkeys that the session must not be given again yet.
    RevokedKeys revokedKeys();

    /// The data queue pair that the client uses, and that windows are bound to.
    @Nullable DataPath active();

    /// Whether that queue pair exists and is usable.
    boolean isActive();
}
