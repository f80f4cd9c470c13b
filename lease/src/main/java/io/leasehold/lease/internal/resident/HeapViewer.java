package io.leasehold.lease.internal.resident;

import org.jspecify.annotations.Nullable;

/// Gets a session the [views][HeapView] of one heap. Thread-safe.
public interface HeapViewer {
    /// Returns the latest view, if there is one, to a reader whose own has failed it. If that is the same, it asks the node for a better
    /// one in the background.
    @Nullable HeapView afterMiss(@Nullable HeapView failed);

    /// Whether the session will never get a view, as from a node on another host.
    boolean isHopeless();

    /// The latest that the clock can be by which the node expires entries.
    long latestNodeNanos();

    /// Asks the node now, and waits until the view is whole. Returns why it is not, or `null`.
    @Nullable String obstacle();
}
