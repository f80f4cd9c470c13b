package io.leasehold.structures.internal.memory;

import java.util.function.LongPredicate;

/// A structure's part in one sweep: it tells what lives, and frees what it can. Not thread-safe.
public interface Sweeper {
    /// Comes before the sweep waits for the structure's writers, and only reads.
    ///
    /// @return whether it has found work that justifies a sweep by itself
    default boolean prepare() {
        return false;
    }

    /// Adds to `live` each block that the structure refers to from before the call until after it.
    ///
    /// @param isSparse whether the block at an address should move
    void sweep(LiveBlocks live, LongPredicate isSparse);
}
