package io.leasehold.structures.internal.node.queue;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.format.queue.RunBuffer;
import io.leasehold.structures.internal.format.queue.SegmentLayout;
import io.leasehold.structures.internal.node.Service;
import io.leasehold.structures.internal.protocol.call.QueueProtocol;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;

/// Runs the operations that `QueueCalls` sends, in the node's memory and by the protocol of the one-sided clients. One thread at a time
/// uses it.
public final class QueueService implements Service {
    /// An operation that loses so many races is left to its client, which can ask for its turn.
    private static final int ATTEMPTS_MAX = 32;
    /// A longer block goes one-sidedly, since the node would have to buffer it.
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
        tail = new ResidentTail(memory, shape, segments);
        block = new RunBuffer(shape.codecId());
    }

    @Override
    public void serve(ByteBuffer operation, boolean mayWrite, GrowingBuffer results) {
        byte type = operation.get();
        if (mayWrite && type == QueueProtocol.PUT) {
            put(operation, results);
        } else if (mayWrite && type == QueueProtocol.TAKE && !shape.isAcknowledged()) {
            take(QueueSlot.hold(QueueSlot.TAKEN, 1, TAG), results);
        } else if (mayWrite && type == QueueProtocol.CLAIM && shape.isAcknowledged()) {
            take(QueueSlot.hold(QueueSlot.CLAIMED, 1, operation.getLong()), results);
        } else if (mayWrite && type == QueueProtocol.CHANGE && shape.isAcknowledged()) {
            boolean isMade = change(operation.getLong(), operation.getInt(), operation.getLong(), operation.getLong());
            results.room(1).put((byte) (isMade ? 1 : 0));
        } else {
            throw new Declined("the queue has no such operation");
        }
    }

    /// The engine cannot pause for a client that asks for its turn, so its callers do that one-sidedly; see `Turns`.
    private void requireTurn(int at) {
        if (memory.word(memory.root() + at) != 0) {
            throw new Declined("a client asks for its turn");
        }
    }

    private void put(ByteBuffer elements, GrowingBuffer results) {
        int count = elements.get();
        if (count < 1 || count > QueueSlot.RUN_MAX || elements.remaining() > StructureCalls.ENTRY_BYTES_MAX + count * Integer.BYTES) {
            throw new Declined("the elements are too many or too long for a call");
        }
        int first = elements.position();
        skip(elements, count);
        elements.position(first);
        requireTurn(QueueShape.PUTTING_AT);
        int published = 0;
        long segment = 0;
        int position = 0;
        try {
            for (int attempt = 0; published < count && attempt < ATTEMPTS_MAX; attempt++) {
                int more = tail.tryPut(elements, count - published);
                if (more > 0) {
                    skip(elements, more);
                    published += more;
                    segment = segments.tail.segment;
                    position = segments.tail.position;
                }
            }
        } catch (Declined e) {
            if (published == 0) {
                throw e;
            }
        }
        results.room(1 + QueueProtocol.PLACE_BYTES).put((byte) published).putLong(segment).putInt(position);
    }

    private static void skip(ByteBuffer elements, int count) {
        for (int i = 0; i < count; i++) {
            StructureCalls.skipBytes(elements);
        }
    }

    /// Gives the first element that is left the word `desired`.
    private void take(long desired, GrowingBuffer results) {
        requireTurn(QueueShape.TAKING_AT);
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            head.update();
            long next = head.isAtEnd() ? segments.successor(head.segment) : 0;
            int runAt = head.isAtEnd() ? -1 : runAt(head.position);
            if (next != 0) {
                segments.advanceHead(next);
            } else if (runAt < 0) {
                results.room(1 + QueueProtocol.PLACE_BYTES).put(QueueProtocol.EMPTY).putLong(head.segment).putInt(head.position);
                segments.recycle();
                return;
            } else if (tryTake(runAt, desired, results)) {
                segments.recycle();
                return;
            }
        }
        throw new Declined("other clients keep taking the first element");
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
        block.read(memory, head.segment, run, head.position - runAt);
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
