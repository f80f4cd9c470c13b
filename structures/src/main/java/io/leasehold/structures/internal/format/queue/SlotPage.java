package io.leasehold.structures.internal.format.queue;

import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.function.IntConsumer;
import java.util.function.LongConsumer;

/// What a READ of the slots `[start, end)` of a segment brought. Each word is as it was at some time during the READ. Immutable.
///
/// Runs, and what was taken together, reach over up to [QueueSlot#RUN_MAX] slots: a page tells about a position only if it begins so
/// far before it, or where the run of that position does.
public final class SlotPage {
    public final long segment;
    final int start;
    public final int end;
    private final long[] words;

    /// @param data what the READ brought
    public SlotPage(long segment, int start, int end, MemorySegment data) {
        this(segment, start, end, SegmentLayout.words(data, 2 * (end - start)));
    }

    /// @param words two for each slot, which nobody changes any more
    public SlotPage(long segment, int start, int end, long[] words) {
        this.segment = segment;
        this.start = start;
        this.end = end;
        this.words = words;
    }

    /// The word of the run that begins at `position`, 0 if none does, or if the page does not show it.
    public long run(int position) {
        return position < end ? words[2 * (position - start)] : 0;
    }

    /// The word that says who holds the element at `position`, FREE if the page does not show it.
    public long hold(int position) {
        return position < end ? words[2 * (position - start) + 1] : QueueSlot.FREE;
    }

    /// Where the run begins that has an element at `position`; -1 if nothing was put there yet, or the page does not show it.
    public int runAt(int position) {
        for (int i = Math.min(position, end - 1); i >= Math.max(start, position - QueueSlot.RUN_MAX + 1); i--) {
            if (run(i) != 0) {
                return i + QueueSlot.runCount(run(i)) > position ? i : -1;
            }
        }
        return -1;
    }

    /// Where a page has to begin that tells about `position`, whose predecessors have all been put.
    public int startFor(int position) {
        for (int i = Math.min(position, end) - 1; i >= Math.max(start, position - QueueSlot.RUN_MAX); i--) {
            int after = i + QueueSlot.runCount(run(i));
            if (after >= position && run(i) != 0) {
                return after > position ? i : position;
            }
        }
        return startWithout(position);
    }

    /// As [#startFor], if nothing is known.
    public static int startWithout(int position) {
        return Math.max(0, position - QueueSlot.RUN_MAX + 1);
    }

    /// The first position that is left to take, from `position` on, whose predecessors have all been taken.
    public int firstLeft(int position) {
        int at = position;
        while (at < end && !QueueSlot.isLeft(hold(at))) {
            at += QueueSlot.holdCount(hold(at));
        }
        return at;
    }

    /// The first position where something can be put, from `position` on, whose predecessors have all been put.
    public int firstVacant(int position) {
        int at = position;
        while (at < end && run(at) != 0) {
            at += QueueSlot.runCount(run(at));
        }
        return at;
    }

    /// The first position from `from` on where nothing had been put when it was read; `end` if there is none.
    public int firstVacantAnywhere(int from) {
        int put = start;
        for (int i = start; i < end; i++) {
            if (run(i) != 0) {
                put = i + QueueSlot.runCount(run(i));
            }
            if (i >= from && i >= put) {
                return i;
            }
        }
        return end;
    }

    /// The positions from `from` on whose elements wait. Nothing counts behind the first position where nothing had been put when
    /// it was read: what was found there was put later than that.
    public BitSet waiting(int from) {
        return waiting(from, false);
    }

    /// As [#waiting(int)], and with those that a consumer has claimed but not acknowledged if `withClaimed`.
    public BitSet waiting(int from, boolean withClaimed) {
        BitSet waiting = new BitSet();
        int gone = start;
        int vacant = firstVacantAnywhere(from);
        for (int i = start; i < vacant; i++) {
            long hold = hold(i);
            if (QueueSlot.state(hold) == QueueSlot.TAKEN) {
                gone = Math.max(gone, i + QueueSlot.holdCount(hold));
            }
            waiting.set(i, i >= from && i >= gone && (withClaimed || QueueSlot.isWaiting(hold)));
        }
        return waiting;
    }

    /// The element at `position`, which has been put.
    public ElementPlace place(int position) {
        int at = runAt(position);
        return new ElementPlace(segment, position, hold(position), at, run(at));
    }

    /// Whether all elements of the segment, which this page shows, have been taken for good.
    public boolean isAllTaken() {
        int at = start;
        while (at < end && QueueSlot.state(hold(at)) == QueueSlot.TAKEN) {
            at += QueueSlot.holdCount(hold(at));
        }
        return at >= end;
    }

    /// The positions of the runs whose blocks go back with the segment, although all their elements have been taken for good.
    public BitSet spentRuns() {
        BitSet taken = new BitSet();
        BitSet spent = new BitSet();
        for (int i = start; i < end; i++) {
            if (QueueSlot.state(hold(i)) == QueueSlot.TAKEN) {
                taken.set(i, i + QueueSlot.holdCount(hold(i)));
            }
        }
        forEachRunLeft(at -> spent.set(at, taken.nextClearBit(at) >= at + QueueSlot.runCount(run(at))));
        return spent;
    }

    /// Passes on the runs whose blocks their consumers have not given back, of a segment whose elements have all been taken.
    public void forEachBlockLeft(LongConsumer runs) {
        forEachRunLeft(at -> runs.accept(run(at)));
    }

    /// Passes on the positions of the runs whose blocks no consumer has given back, in a page that begins with its segment.
    public void forEachRunLeft(IntConsumer positions) {
        int gone = 0;
        for (int i = start; i < end; i++) {
            if (QueueSlot.state(hold(i)) == QueueSlot.TAKEN) {
                gone = Math.max(gone, i + QueueSlot.holdCount(hold(i)));
            }
            long run = run(i);
            if (run != 0 && !(QueueSlot.isHeavy(run) && gone >= i + QueueSlot.runCount(run))) {
                positions.accept(i);
            }
        }
    }
}
