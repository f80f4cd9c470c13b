package io.leasehold.structures.internal.node.queue;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.events.StructureEvents;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.format.queue.ReturnedRange;
import io.leasehold.structures.internal.format.queue.SegmentLayout;
import io.leasehold.structures.internal.format.queue.SlotPage;
import io.leasehold.structures.internal.memory.Memory;
import org.jspecify.annotations.Nullable;

/// Maintains the list of a queue's segments in the node's memory, by the rules of `Segments`. Not thread-safe.
final class ResidentSegments {
    /// Tags let a client recognise its own CAS after a lost response. The engine loses none.
    static final long TAG = 0;
    /// An operation that loses so many races is left to its client, which can ask for its turn.
    static final int ATTEMPTS_MAX = 32;
    /// No call takes more elements.
    static final int BATCH_SLOTS_MAX = 16 << 10;
    /// An operation recycles so many segments besides those that a batch can pass. Clients may have left more, for later operations.
    private static final int RECYCLED_MAX = 4;

    private final ResidentMemory memory;
    final SegmentLayout layout;
    /// Nothing is vacant before it.
    final Cursor tail = new Cursor(QueueShape.TAIL_AT);
    /// Nothing is left to take before it.
    final Cursor head = new Cursor(QueueShape.HEAD_AT);
    /// Everything is taken for good before it.
    final Cursor first = new Cursor(QueueShape.FIRST_AT);

    /// A position in the segment that a pointer of the root leads to. Between two operations a client may recycle that segment, so the
    /// position counts only while the pointer, which has a serial number, is the same.
    final class Cursor {
        private final int pointerAt;
        long segment;
        int position;

        private Cursor(int pointerAt) {
            this.pointerAt = pointerAt;
        }

        /// Reads the pointer, and passes the slots that have been used since.
        void update() {
            long pointer = memory.word(memory.root() + pointerAt);
            if (pointer != segment) {
                segment = pointer;
                position = 0;
            }
            for (int used = used(); used > 0; used = used()) {
                position = Math.min(layout.slots(), position + used);
            }
        }

        private int used() {
            if (isAtEnd()) {
                return 0;
            }
            if (pointerAt == QueueShape.TAIL_AT) {
                return QueueSlot.runCount(memory.word(layout.run(segment, position)));
            }
            long hold = memory.word(layout.hold(segment, position));
            boolean isUsed = pointerAt == QueueShape.HEAD_AT ? !QueueSlot.isLeft(hold) : QueueSlot.state(hold) == QueueSlot.TAKEN;
            return isUsed ? QueueSlot.holdCount(hold) : 0;
        }

        boolean isAtEnd() {
            return position >= layout.slots();
        }
    }

    ResidentSegments(ResidentMemory memory, QueueShape shape) {
        this.memory = memory;
        layout = new SegmentLayout(shape.slots());
    }

    /// The engine cannot pause for a client that asks for its turn, so its callers do that one-sidedly; see `Turns`.
    void requireTurn(int at) {
        if (memory.word(memory.root() + at) != 0) {
            throw new Declined("a client asks for its turn");
        }
    }

    /// Elements that were given back go before `first`, and only a client finds them; see `ReturnedElements`.
    void requireNoneReturned(ElementPlace first) {
        for (int i = 0; QueueSlot.isMarked(first.hold()) && i < ReturnedRange.WORDS; i++) {
            if (memory.word(memory.root() + QueueShape.RETURNED_AT + (long) i * Long.BYTES) != 0) {
                throw new Declined("elements have been given back");
            }
        }
    }

    static void requireAttempt(int attempts) {
        if (attempts >= ATTEMPTS_MAX) {
            throw Declined.busy("other clients keep taking the first element");
        }
    }

    void requireSlot(int position) {
        if (position < 0 || position >= layout.slots()) {
            throw new Declined("the segment has no such slot");
        }
    }

    /// Where the run begins that has an element at `position`; -1 if nothing has been put there.
    int runAt(long segment, int position) {
        for (int at = position; at >= 0 && at > position - QueueSlot.RUN_MAX; at--) {
            long run = memory.word(layout.run(segment, at));
            if (run != 0) {
                return at + QueueSlot.runCount(run) > position ? at : -1;
            }
        }
        return -1;
    }

    /// The element at `position`; `null` if nothing has been put there.
    @Nullable ElementPlace place(long segment, int position) {
        int runAt = runAt(segment, position);
        return runAt < 0 ? null : new ElementPlace(segment, position, memory.word(layout.hold(segment, position)), runAt,
                memory.word(layout.run(segment, runAt)));
    }

    /// Moves the head to the first element that is left, and returns that; `null` if there is none.
    @Nullable ElementPlace firstLeft() {
        for (int attempts = 0; ; requireAttempt(++attempts)) {
            head.update();
            if (head.isAtEnd()) {
                long next = successor(head.segment);
                if (next == 0) {
                    return null;
                }
                advanceHead(next);
            } else {
                ElementPlace place = place(head.segment, head.position);
                if (place == null || QueueSlot.isLeft(place.hold())) {
                    return place;
                }
            }
        }
    }

    /// The pointer to the next segment, or 0.
    long successor(long segment) {
        long next = memory.word(layout.next(segment));
        if (memory.word(layout.serialAddress(segment)) != SegmentLayout.serial(segment)
                || (next != 0 && SegmentLayout.distance(segment, next) != 1)) {
            throw new Declined("a segment is damaged");
        }
        return next;
    }

    /// Moves a pointer of the root on from `segment`, and returns whether this call did.
    boolean advance(int pointerAt, long segment, long next) {
        boolean hasMoved = memory.compareAndSet(memory.root() + pointerAt, segment, next);
        if (hasMoved) {
            StructureEvents.turned(memory.root(), QueueShape.pointerName(pointerAt), SegmentLayout.serial(next));
        }
        return hasMoved;
    }

    /// Leaves it to a client to place the next segment of a cluster's queue that grows; see `Segments.allocateBehind`.
    void requireSuccessorHere() {
        // Only a cluster's root is followed by the list of its parts.
        if (memory.rootBytes() >= QueueShape.ROOT_BYTES + Memory.EPOCHS_BYTES) {
            first.update();
            head.update();
            if (first.segment != tail.segment || !layout.isHalfTaken(head.position)) {
                throw new Declined("the next segment may belong on another node");
            }
        }
    }

    /// Moves the head on to `next`, and the tail before it if that lags. Whoever does so recycles, so this is left to a client while the
    /// oldest segment lies on another node.
    private void advanceHead(long next) {
        if (Memory.node(SegmentLayout.address(memory.word(memory.root() + QueueShape.FIRST_AT))) != Memory.node(memory.root())) {
            throw new Declined("a segment on another node has yet to be recycled");
        }
        advance(QueueShape.TAIL_AT, head.segment, next);
        advance(QueueShape.HEAD_AT, head.segment, next);
    }

    /// Whether `segment` has not been recycled.
    boolean holds(long segment) {
        return SegmentLayout.distance(memory.word(memory.root() + QueueShape.FIRST_AT), segment) >= 0;
    }

    /// Whether `segment` has not been recycled, and is not behind that of the head.
    boolean isUpToHead(long segment) {
        return holds(segment) && SegmentLayout.distance(segment, memory.word(memory.root() + QueueShape.HEAD_AT)) >= 0;
    }

    /// Gives back the block of a heavy run if one CAS has taken all its elements. Any other block is given back with its segment.
    void retireIfHeavy(long segment, long run, int count) {
        if (count == QueueSlot.runCount(run) && QueueSlot.isHeavy(run)) {
            retireBlock(segment, run);
        }
    }

    private void retireBlock(long segment, long run) {
        memory.retire(SegmentLayout.addressOfBlock(segment, run), QueueSlot.lengthBytes(run));
    }

    /// Recycles the segments before the head whose elements are all taken. It does not decline, since its caller has an element in hand.
    void recycle() {
        try {
            for (int i = 0; i < RECYCLED_MAX + BATCH_SLOTS_MAX / layout.slots() && recycleFirst(); i++) {
                memory.pause();
            }
        } catch (Declined _) {
            // A client reports damage when it gets there, and recycles what lies on another node.
        }
    }

    private boolean recycleFirst() {
        long segment = memory.word(memory.root() + QueueShape.FIRST_AT);
        if (SegmentLayout.distance(segment, memory.word(memory.root() + QueueShape.HEAD_AT)) <= 0) {
            return false;
        }
        first.update();
        if (first.segment != segment || !first.isAtEnd()) {
            return false;
        }
        long[] slots = new long[2 * layout.slots()];
        memory.read(layout.run(segment, 0), slots, 0, slots.length);
        if (advance(QueueShape.FIRST_AT, segment, successor(segment))) {
            new SlotPage(segment, 0, layout.slots(), slots).forEachBlockLeft(run -> retireBlock(segment, run));
            memory.retire(SegmentLayout.address(segment), layout.bytes());
        }
        return true;
    }
}
