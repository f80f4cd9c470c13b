package io.leasehold.lease.internal.node.memory;

import java.lang.invoke.VarHandle;
import java.util.concurrent.atomic.AtomicLongArray;

/// Tells a reader without locks whether the node may have reused what it has read, as a sequence lock does. The holder of the heap's gate
/// notes the events, and any thread may ask.
final class Reuses {
    private static final int STRIPE_BITS = 6;
    /// 2^64 divided by the golden ratio.
    private static final long SPREAD = 0x9e3779b97f4a7c15L;

    /// When the engine last retired a block, by a hash of its offset. So one write disturbs few readers.
    private final AtomicLongArray retired = new AtomicLongArray(1 << STRIPE_BITS);
    private volatile long passed;
    /// Counts the events.
    private volatile long time;

    private static int stripe(long offset) {
        return (int) ((offset * SPREAD) >>> (Long.SIZE - STRIPE_BITS));
    }

    /// The engine has unlinked a block, and may write to it from now on.
    void noteBlock(long offset) {
        retired.set(stripe(offset), time + 1);
        advance();
    }

    /// The control thread may reuse any range, or take any chunk away, from now on.
    void notePass() {
        passed = time + 1;
        advance();
    }

    @SuppressWarnings("NonAtomicVolatileUpdate") // Only the holder of the gate writes it.
    private void advance() {
        time++;
        VarHandle.storeStoreFence();
    }

    long now() {
        return time;
    }

    boolean hasKeptBlock(long offset, long since) {
        return retired.get(stripe(offset)) <= since;
    }

    boolean hasKeptChunks(long since) {
        return passed <= since;
    }
}
