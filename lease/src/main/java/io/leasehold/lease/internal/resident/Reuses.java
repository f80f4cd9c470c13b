package io.leasehold.lease.internal.resident;

import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;

/// Tells a reader without locks whether the node may have reused what it has read, as a sequence lock does. The holder of the heap's gate
/// notes the events, and any thread may ask. It lies in one page, which readers in other processes can map.
///
/// ```
/// byte 0         8          16         64         2048
///      | layout  | deadline | passed   | time     | when a block was last retired, by a hash of its offset: 256 words |
/// ```
public final class Reuses {
    public static final int BYTES = 4096;

    /// It counts from 1, and changes when a [HeapView] must no longer be used. A page of zeros thus vouches for nothing.
    private static final int LAYOUT = 0;
    /// The offset of the deadline of all views, by the node's clock. A mapping outlives a killed or paused node, but the deadline passes.
    private static final int DEADLINE = 8;
    private static final int PASSED = 16;
    /// Counts the events.
    private static final int TIME = 64;
    /// With these, one write disturbs few readers.
    private static final int STRIPES = 2048;
    private static final int STRIPE_BITS = 8;
    /// 2^64 divided by the golden ratio.
    private static final long SPREAD = 0x9e3779b97f4a7c15L;

    private final ByteBuffer page;

    /// @param page is direct, so that no word of it tears
    public Reuses(ByteBuffer page) {
        this.page = page.order(ByteOrder.LITTLE_ENDIAN);
    }

    /// Begins in a zeroed page.
    public static Reuses beginIn(ByteBuffer page) {
        Reuses reuses = new Reuses(page);
        reuses.endViews();
        return reuses;
    }

    /// Only the low bits count, so an address serves as well as an offset.
    private static int stripe(long offset) {
        return STRIPES + (int) ((Integer.toUnsignedLong((int) offset) * SPREAD) >>> (Long.SIZE - STRIPE_BITS)) * Long.BYTES;
    }

    /// The engine has unlinked a block, and may write to it from now on.
    public void noteBlock(long offset) {
        note(stripe(offset));
    }

    /// The control thread may reuse any range, or take any chunk away, from now on.
    public void notePass() {
        note(PASSED);
    }

    private void note(int event) {
        long time = page.getLong(TIME) + 1;
        page.putLong(event, time);
        VarHandle.releaseFence();
        page.putLong(TIME, time);
        VarHandle.storeStoreFence();
    }

    /// No read through an earlier view succeeds after this.
    public void endViews() {
        page.putLong(LAYOUT, page.getLong(LAYOUT) + 1);
        VarHandle.fullFence();
    }

    public void setDeadline(long nanos) {
        page.putLong(DEADLINE, nanos);
    }

    public long layout() {
        return page.getLong(LAYOUT);
    }

    long deadlineNanos() {
        return page.getLong(DEADLINE);
    }

    /// A reader asks this before it reads.
    public long now() {
        long time = page.getLong(TIME);
        VarHandle.acquireFence();
        return time;
    }

    /// A reader asks these two after it has read.
    public boolean hasKeptBlock(long offset, long since) {
        VarHandle.acquireFence();
        return page.getLong(stripe(offset)) <= since;
    }

    public boolean hasKeptChunks(long since) {
        VarHandle.acquireFence();
        return page.getLong(PASSED) <= since;
    }
}
