package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import org.jspecify.annotations.Nullable;

/// A range of the node's memory that a key opens to one session, or will, or did.
///
/// Its [Backing] opens it once, closes it at most once, and releases it at the end; it may then become another's. What is opened and
/// closed between two calls of [Backing#run] is carried out together, and it shows afterwards whether it was.
public sealed interface Opening permits WindowPool.Window, RegionBacking.Registration {
    /// The key, if it is open.
    int key();

    /// Whether it was opened, and not closed since.
    boolean isOpen();

    /// Why it was not opened and will not be, however often it is tried; `null` if it may be worth another try.
    @Nullable Failed refusal();
}
