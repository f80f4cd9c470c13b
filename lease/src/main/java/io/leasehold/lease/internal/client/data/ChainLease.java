package io.leasehold.lease.internal.client.data;

import org.jspecify.annotations.Nullable;

/// What a [WorkChain] needs of the lease of an operation. `toString()` describes the lease for error messages. Thread-safe.
public interface ChainLease {
    /// The rkey that opens the range on the queue pair of `generation`.
    int key(int generation);

    /// Whether it has an rkey for the side queue pair of `generation`.
    boolean hasSideKey(int generation);

    /// Counts a use for which the lease had no side key, and returns the table for such keys. Returns `null` until there have been
    /// `usesMin` such uses, and for a lease that cannot have side keys.
    @Nullable SideBindings noteMissingKey(int usesMin);

    /// Whether the lease expires.
    boolean hasDeadline();

    /// The upper bound of the node's clock now.
    long latestNodeNanos();

    /// Whether an operation may be posted on the queue pair of activation `generation` at that node time.
    boolean isUsableOn(int generation, long latestNodeNanos);

    /// Whether the lease is live and its rkey belongs to a later activation than `generation`.
    boolean isAheadOf(int generation);

    /// Whether the lease has ended, or its deadline has passed at that node time.
    boolean hasEnded(long latestNodeNanos);

    /// Whether operations may be posted now, by the holder's clock.
    boolean isLive();

    /// The offset of `remoteAddress` in the range.
    long offsetOf(long remoteAddress);

    /// The exception for the operation `what` after the lease has ended.
    RuntimeException endedException(String what);
}
