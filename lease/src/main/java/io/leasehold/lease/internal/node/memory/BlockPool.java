package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.internal.signals.Limit;
import io.leasehold.lease.internal.signals.LimitUsage;

/// Manages a part of a node's memory that is allocated in blocks of one size, so it cannot fragment. Only the control thread uses it.
public final class BlockPool {
    private final PoolSize size;
    /// Each range begins with a block, because [NodeMemory] zeroes one block at a time, from its start.
    final FreeRanges zeroed = new FreeRanges(_ -> false);
    /// What is free, but not zeroed yet.
    long freedBytes;

    BlockPool(PoolSize size, long offset) {
        this.size = size;
        zeroed.add(offset, size.totalBytes());
    }

    public PoolSize size() {
        return size;
    }

    /// Whether it has no block now, but will have one when all that is free was zeroed.
    public boolean awaitsZeroing() {
        return freedBytes > 0 && zeroed.longest() < size.blockBytes();
    }

    public LimitUsage usage() {
        return new LimitUsage(Limit.POOL, size.hint(), size.totalBytes() - zeroed.bytes() - freedBytes, size.totalBytes());
    }
}
