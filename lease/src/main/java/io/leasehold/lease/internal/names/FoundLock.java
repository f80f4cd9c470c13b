package io.leasehold.lease.internal.names;

import io.leasehold.lease.NamedMemory;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A lock that a node has opened for a client, and has also taken for it if it was free.
///
/// @param <L> the lease, whose class lies above this package
/// @param memory makes a handle on the lock, which a short hold never needs
/// @param lease on the first cell; `null` if a client holds or awaits the lock, and then the rest says nothing
/// @param hasPeers whether the node knew of a cluster
public record FoundLock<L>(Supplier<NamedMemory> memory, @Nullable L lease, long token, boolean hasPeers) {
}
