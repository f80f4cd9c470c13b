package io.leasehold.lease.internal.resident;

import org.jspecify.annotations.Nullable;

/// Gets a session the [views][HeapView] of one heap. Thread-safe.
public interface HeapViewer {
    /// Returns the latest view, if there is one, after a read through `failed` has missed. If `failed` is still the latest, the session may
    /// ask the node for a new view in the background.
    @Nullable HeapView afterMiss(@Nullable HeapView failed);

    /// Whether the session will never get a view, as from a node on another host.
    boolean isHopeless();

    /// An upper bound on the clock by which the node expires entries.
    long latestNodeNanos();

    /// Asks the node now, and waits until the view is whole. Returns why it is not, or `null`.
    @Nullable String obstacle();
}
