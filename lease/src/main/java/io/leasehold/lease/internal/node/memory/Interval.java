package io.leasehold.lease.internal.node.memory;

import org.jspecify.annotations.Nullable;

/// A range of bytes that is its own node in an [IntervalIndex], so adding it allocates nothing. It is in at most one index.
public abstract class Interval {
    long id;
    long start;
    long end;
    /// The greatest end in its subtree, or 0 while it is in no index.
    long endMax;
    @Nullable Interval left;
    @Nullable Interval right;

    /// What tells it from the others in its index.
    public final long id() {
        return id;
    }

    public final long offset() {
        return start;
    }

    public final long lengthBytes() {
        return end - start;
    }

    /// Sets the range, while it is in no index.
    protected final void setRange(long offset, long lengthBytes) {
        if (lengthBytes < 1) {
            throw new IllegalArgumentException("the range at " + offset + " is empty");
        }
        if (endMax != 0) {
            throw new IllegalStateException("the range at " + start + " is still claimed");
        }
        start = offset;
        end = offset + lengthBytes;
    }
}
