package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.internal.node.memory.Atomics;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.locks.ReentrantLock;

/// The atomics of a card, which knows nothing of the processor's. They go through a loopback queue pair that the control thread does not
/// use, since that thread may be waiting for the caller.
final class CardAtomics implements Atomics {
    private static final int QUICK_COUNT = 128;

    private final LoopBack loopBack;
    private final MemorySegment memory;
    private final ReentrantLock lock = new ReentrantLock();

    CardAtomics(LoopBack loopBack, MemorySegment memory) {
        this.loopBack = loopBack;
        this.memory = memory;
    }

    @Override
    public boolean compareAndSet(long offset, long expected, long desired) {
        lock.lock();
        try {
            return loopBack.compareAndSwap(memory.asSlice(offset, Long.BYTES), expected, desired) == expected;
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void add(long offset, long addend) {
        lock.lock();
        try {
            loopBack.fetchAndAdd(memory.asSlice(offset, Long.BYTES), addend);
        } finally {
            lock.unlock();
        }
    }

    @Override
    public int quickCount() {
        return QUICK_COUNT;
    }
}
