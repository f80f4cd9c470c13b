package io.leasehold.structures.internal.node.queue;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.format.queue.RunBuffer;
import io.leasehold.structures.internal.format.queue.SegmentLayout;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.node.Service;
import io.leasehold.structures.internal.protocol.call.QueueProtocol;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/// Runs the operations that `CalledQueue` and `ShortCalls` send, in the node's memory and by the protocol of the one-sided clients. One
/// thread at a time uses it.
public final class QueueService implements Service {
    /// An operation that loses so many races is left to its client, which can ask for its turn.
    private static final int ATTEMPTS_MAX = 32;
    /// A call takes no further run after so many bytes.
    private static final int RESULTS_BYTES_MAX = 256 << 10;
    /// The longest block in the operations that 0.4.0 knows.
    private static final int READ_BYTES_MAX = 2 * StructureCalls.ENTRY_BYTES_MAX;
    /// Tags let a client recognise its own CAS after a lost response. The engine loses none.
    private static final long TAG = 0;

    private final ResidentMemory memory;
    private final QueueShape shape;
    private final ResidentSegments segments;
    private final SegmentLayout layout;
    private final ResidentSegments.Cursor head;
    private final ResidentTail tail;
    private final RunBuffer block;
    private final ResidentLook look;
    // The place behind the elements that were put last.
    private long putSegment;
    private int putPosition;
    private boolean isFull;

    /// Opens the queue in `memory`.
    ///
    /// @throws IllegalArgumentException if there is none with this codec
    public QueueService(ResidentMemory memory, String codec) {
        this.memory = memory;
        // A creator writes the first word last.
        if (memory.word(memory.root()) == 0) {
            throw new IllegalArgumentException("there is no queue here");
        }
        byte[] root = new byte[QueueShape.ROOT_BYTES];
        memory.read(memory.root(), root, 0, root.length);
        shape = QueueShape.decode(memory.name(), MemorySegment.ofArray(root));
        shape.requireCodec(memory.name(), codec);
        segments = new ResidentSegments(memory, shape);
        layout = segments.layout;
        head = segments.head;
        block = new RunBuffer(shape.codecId());
        look = new ResidentLook(memory, segments, shape.isAcknowledged(), block);
        tail = new ResidentTail(memory, shape, segments, look);
    }

    @Override
    public void serve(ByteBuffer operation, boolean mayWrite, GrowingBuffer results) {
        byte type = operation.get();
        if (!mayWrite && type < QueueProtocol.PROBE) {
            throw new Declined("a query must not write");
        }
        try {
            switch (type) {
                case QueueProtocol.PUT -> putFew(operation, results);
                case QueueProtocol.PUT_ALL -> putAll(operation, results);
                case QueueProtocol.TAKE -> takeOne(false, QueueSlot.hold(QueueSlot.TAKEN, 1, TAG), results);
                case QueueProtocol.CLAIM -> takeOne(true, QueueSlot.hold(QueueSlot.CLAIMED, 1, operation.getLong()), results);
                case QueueProtocol.TAKE_ALL -> takeAll(operation.get(), results);
                case QueueProtocol.PROBE -> {
                    requireDelivery(false);
                    head.update();
                    putHead(results, isDrained() ? QueueProtocol.EMPTY : QueueProtocol.TAKEN);
                }
                case QueueProtocol.FIRST -> look.putFirst(operation.get() != 0, results);
                case QueueProtocol.COUNT -> results.room(Integer.BYTES).putInt(look.count());
                case QueueProtocol.FRONT -> {
                    segments.tail.update();
                    int _ = look.room();
                    look.putFront(results);
                }
                case QueueProtocol.CHANGE -> {
                    requireDelivery(true);
                    boolean isMade = change(operation.getLong(), operation.getInt(), operation.getLong(), operation.getLong());
                    results.room(1).put((byte) (isMade ? 1 : 0));
                }
                default -> throw new Declined("the queue has no such operation");
            }
        } finally {
            block.trim();
            tail.trim();
        }
    }

    @Override
    public boolean isReady(ByteBuffer operation) {
        if (operation.get() != QueueProtocol.TAKE_ALL) {
            return true;
        }
        head.update();
        return !isDrained();
    }

    private void requireDelivery(boolean isAcknowledged) {
        if (shape.isAcknowledged() != isAcknowledged) {
            throw new Declined("the queue has another mode of delivery");
        }
    }

    /// The engine cannot pause for a client that asks for its turn, so its callers do that one-sidedly; see `Turns`.
    private void requireTurn(int at) {
        if (memory.word(memory.root() + at) != 0) {
            throw new Declined("a client asks for its turn");
        }
    }

    private void putFew(ByteBuffer elements, GrowingBuffer results) {
        int count = elements.get();
        if (count > QueueSlot.RUN_MAX || elements.remaining() > StructureCalls.ENTRY_BYTES_MAX + count * Integer.BYTES) {
            throw new Declined("the elements are too many or too long for a call");
        }
        int published = put(elements, count);
        if (published == 0 && isFull) {
            throw new Declined("a client of 0.4.0 has to see for itself that the queue is full");
        }
        results.room(1 + QueueProtocol.PLACE_BYTES).put((byte) published).putLong(putSegment).putInt(putPosition);
    }

    private void putAll(ByteBuffer elements, GrowingBuffer results) {
        int published = put(elements, elements.getChar());
        results.room(Short.BYTES + QueueProtocol.PLACE_BYTES).putShort((short) published).putLong(putSegment).putInt(putPosition);
        if (isFull) {
            look.putFront(results);
        }
    }

    /// Returns how many of the first elements it has put.
    private int put(ByteBuffer elements, int count) {
        if (count < 1 || count > StructureCalls.BATCH_MAX) {
            throw new Declined("a call cannot have so many elements");
        }
        int first = elements.position();
        skip(elements, count);
        elements.position(first);
        requireTurn(QueueShape.PUTTING_AT);
        int published = 0;
        putSegment = 0;
        putPosition = 0;
        isFull = false;
        try {
            for (int attempt = 0; published < count && !isFull && attempt < ATTEMPTS_MAX; attempt++) {
                int more = tail.tryPut(elements, RunBuffer.fitting(elements, elements.position(), count - published));
                isFull = more == ResidentTail.FULL;
                if (more > 0) {
                    skip(elements, more);
                    published += more;
                    putSegment = segments.tail.segment;
                    putPosition = segments.tail.position;
                    attempt = 0;
                }
            }
        } catch (Declined e) {
            if (published == 0) {
                throw e;
            }
        }
        return published;
    }

    private static void skip(ByteBuffer elements, int count) {
        for (int i = 0; i < count; i++) {
            if (StructureCalls.skipBytes(elements) > QueueProtocol.ELEMENT_BYTES_MAX) {
                throw new Declined("an element is too long for a call");
            }
        }
    }

    private void putHead(GrowingBuffer results, byte outcome) {
        results.room(1 + QueueProtocol.PLACE_BYTES).put(outcome).putLong(head.segment).putInt(head.position);
    }

    /// Gives the first element that is left the word `desired`.
    private void takeOne(boolean isAcknowledged, long desired, GrowingBuffer results) {
        requireDelivery(isAcknowledged);
        requireTurn(QueueShape.TAKING_AT);
        int attempts = 0;
        for (int runAt = firstRun(); runAt < 0 || !tryTake(runAt, desired, results); runAt = firstRun()) {
            if (runAt < 0) {
                putHead(results, QueueProtocol.EMPTY);
                break;
            }
            requireAttempt(++attempts);
        }
        segments.recycle();
    }

    private static void requireAttempt(int attempts) {
        if (attempts >= ATTEMPTS_MAX) {
            throw new Declined("other clients keep taking the first element");
        }
    }

    /// Moves the head to the first element that is left, and returns where its run begins; -1 if the queue is empty.
    private int firstRun() {
        for (int attempts = 0; ; requireAttempt(++attempts)) {
            head.update();
            long next = head.isAtEnd() ? segments.successor(head.segment) : 0;
            if (next == 0) {
                return head.isAtEnd() ? -1 : runAt(head.position);
            }
            segments.advanceHead(next);
        }
    }

    private void takeAll(int most, GrowingBuffer results) {
        requireDelivery(false);
        requireTurn(QueueShape.TAKING_AT);
        int start = results.bytes().position();
        putHead(results, QueueProtocol.EMPTY);
        int end = results.bytes().position();
        int taken = 0;
        boolean isLast = false;
        try {
            for (int attempts = 0; taken < Math.clamp(most, 1, QueueSlot.RUN_MAX) && !isLast && end - start < RESULTS_BYTES_MAX;) {
                int runAt = firstRun();
                int more = runAt < 0 ? 0 : tryTakeRun(runAt, Math.max(1, most - taken), results);
                taken += more;
                end = results.bytes().position();
                isLast = runAt < 0 || (more > 0 && isDrained());
                requireAttempt(more == 0 && !isLast ? ++attempts : 0);
            }
        } catch (Declined e) {
            if (taken == 0) {
                throw e;
            }
        }
        results.bytes().position(start);
        putHead(results, taken == 0 ? QueueProtocol.EMPTY : isLast ? QueueProtocol.TAKEN_LAST : QueueProtocol.TAKEN);
        results.bytes().position(end);
        segments.recycle();
    }

    /// Takes the first elements of a run by one CAS, appends them, and returns their number. It takes none together with a marked one; see
    /// `Removal`.
    private int tryTakeRun(int runAt, int most, GrowingBuffer results) {
        long run = memory.word(layout.run(head.segment, runAt));
        long hold = memory.word(layout.hold(head.segment, head.position));
        int end = Math.min(Math.min(runAt + QueueSlot.runCount(run), layout.slots()), head.position + most);
        if (!QueueSlot.isLeft(hold) || end <= head.position) {
            return 0;
        }
        int count = 1;
        while (hold == 0 && head.position + count < end && memory.word(layout.hold(head.segment, head.position + count)) == 0) {
            count++;
        }
        int blockBytes = QueueSlot.lengthBytes(run);
        if (blockBytes > QueueProtocol.ELEMENT_BYTES_MAX + Memory.GRANULE
                || (blockBytes > READ_BYTES_MAX && !results.tryRoom(blockBytes))) {
            throw new Declined("the block is too long for a call");
        }
        block.read(memory, head.segment, run);
        int start = results.bytes().position();
        for (int i = 0; i < count; i++) {
            block.select(head.position - runAt + i);
            block.putElement(results.room(Integer.BYTES + block.elementBytes()).putInt(block.elementBytes()));
        }
        if (!memory.compareAndSet(layout.hold(head.segment, head.position), hold, QueueSlot.hold(QueueSlot.TAKEN, count, TAG))) {
            results.bytes().position(start);
            return 0;
        }
        head.position += count;
        if (count == QueueSlot.runCount(run) && QueueSlot.isHeavy(run)) {
            segments.retireBlock(head.segment, run);
        }
        return count;
    }

    /// Where the run begins that has an element at `position`; -1 if nothing has been put there.
    private int runAt(int position) {
        for (int at = position; at >= 0 && at > position - QueueSlot.RUN_MAX; at--) {
            long run = memory.word(layout.run(head.segment, at));
            if (run != 0) {
                return at + QueueSlot.runCount(run) > position ? at : -1;
            }
        }
        return -1;
    }

    private boolean tryTake(int runAt, long desired, GrowingBuffer results) {
        long run = memory.word(layout.run(head.segment, runAt));
        long hold = memory.word(layout.hold(head.segment, head.position));
        if (!QueueSlot.isLeft(hold) || runAt + QueueSlot.runCount(run) <= head.position) {
            return false;
        }
        if (QueueSlot.lengthBytes(run) > READ_BYTES_MAX) {
            throw new Declined("the block is too long for a call");
        }
        block.read(memory, head.segment, run);
        block.select(head.position - runAt);
        ByteBuffer result = results.room(1 + QueueProtocol.PLACE_BYTES + QueueProtocol.CLAIM_BYTES + Integer.BYTES + block.elementBytes());
        if (!memory.compareAndSet(layout.hold(head.segment, head.position), hold, desired)) {
            return false;
        }
        head.position++;
        result.put(isDrained() ? QueueProtocol.TAKEN_LAST : QueueProtocol.TAKEN).putLong(head.segment).putInt(head.position);
        block.putElement(result.putInt(block.elementBytes()));
        if (shape.isAcknowledged()) {
            result.putInt(runAt).putLong(run).putLong(memory.word(memory.root() + QueueShape.RELEASED_AT));
        } else {
            retireIfHeavy(head.segment, run);
        }
        return true;
    }

    /// Whether nothing waits behind the element that was just taken.
    private boolean isDrained() {
        try {
            return head.isAtEnd() ? segments.successor(head.segment) == 0 : runAt(head.position) < 0;
        } catch (Declined _) {
            return false;
        }
    }

    private void retireIfHeavy(long segment, long run) {
        if (QueueSlot.runCount(run) == 1 && QueueSlot.isHeavy(run)) {
            segments.retireBlock(segment, run);
        }
    }

    /// Acknowledges, releases or renews a claim, as `QueueScan.change` does.
    private boolean change(long segment, int position, long expected, long desired) {
        if (position < 0 || position >= layout.slots()) {
            throw new Declined("the segment has no such slot");
        }
        if (!segments.holds(segment)) {
            return false;
        }
        long run = memory.word(layout.run(segment, position));
        if (!memory.compareAndSet(layout.hold(segment, position), expected, desired)) {
            return false;
        }
        if (QueueSlot.state(desired) == QueueSlot.RELEASED) {
            memory.add(memory.root() + QueueShape.RELEASED_AT, 1);
        } else if (QueueSlot.state(desired) == QueueSlot.TAKEN) {
            retireIfHeavy(segment, run);
            segments.recycle();
        }
        return true;
    }
}
