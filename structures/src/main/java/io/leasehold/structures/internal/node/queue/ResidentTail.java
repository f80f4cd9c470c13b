package io.leasehold.structures.internal.node.queue;

import io.leasehold.lease.HeapKind;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.format.queue.RunBuffer;
import io.leasehold.structures.internal.format.queue.SegmentLayout;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;

/// Puts elements in the node's memory, by the steps of `QueueTail`. Not thread-safe.
final class ResidentTail {
    private final ResidentMemory memory;
    private final ResidentSegments segments;
    private final ResidentSegments.Cursor tail;
    private final SegmentLayout layout;
    private final RunBuffer block;

    ResidentTail(ResidentMemory memory, QueueShape shape, ResidentSegments segments) {
        this.memory = memory;
        this.segments = segments;
        tail = segments.tail;
        layout = segments.layout;
        block = new RunBuffer(shape.codecId());
    }

    /// Tries to put the first of `count` elements, as one run.
    ///
    /// @param elements has them from its position on, each behind its length
    /// @return how many it has put; 0 if it has done something else first, or lost a race
    int tryPut(ByteBuffer elements, int count) {
        tail.update();
        long next = tail.isAtEnd() ? segments.successor(tail.segment) : 0;
        if (next != 0) {
            segments.advance(QueueShape.TAIL_AT, tail.segment, next);
            return 0;
        }
        if (tail.isAtEnd()) {
            segments.requireSuccessorHere();
        }
        int most = room(Math.min(count, layout.slots() - (tail.isAtEnd() ? 0 : tail.position)));
        int bytes = block.build(elements, elements.position(), most);
        if (!isAtHand(HeapKind.DATA, bytes) || (tail.isAtEnd() && !isAtHand(HeapKind.INDEX, layout.bytes()))) {
            return 0;
        }
        long address = memory.allocate(HeapKind.DATA, bytes);
        block.write(memory, address);
        long run = QueueSlot.run(SegmentLayout.blockAt(address), bytes, most);
        if (tail.isAtEnd() ? append(run) : memory.compareAndSet(layout.run(tail.segment, tail.position), 0, run)) {
            tail.position += most;
            return most;
        }
        memory.retire(address, bytes);
        return 0;
    }

    void trim() {
        block.trim();
    }

    /// Otherwise it reserves the memory, after which the tail may be elsewhere.
    private boolean isAtHand(HeapKind kind, int bytes) {
        if (memory.has(kind, bytes)) {
            return true;
        }
        memory.reserve(kind, bytes);
        return false;
    }

    /// Elements that were removed from the middle count here, so only a client can tell that the queue is full.
    private int room(int most) {
        int capacity = QueueShape.capacityIn(memory.word(memory.root() + QueueShape.CAPACITY_AT));
        if (capacity == QueueOptions.UNBOUNDED) {
            return most;
        }
        segments.head.update();
        long left = capacity - layout.between(segments.head.segment, segments.head.position, tail.segment, tail.position);
        if (left <= 0) {
            throw new Declined("the queue may be full");
        }
        return (int) Math.min(left, most);
    }

    /// Links a segment whose first slot holds `run`.
    private boolean append(long run) {
        long address = memory.allocate(HeapKind.INDEX, layout.bytes());
        long pointer = SegmentLayout.pointer(SegmentLayout.serial(tail.segment) + 1, address);
        long[] image = layout.image(SegmentLayout.serial(pointer), run).toArray(ValueLayout.JAVA_LONG);
        memory.write(address, image, image.length);
        if (!memory.compareAndSet(layout.next(tail.segment), 0, pointer)) {
            memory.retire(address, layout.bytes());
            return false;
        }
        segments.advance(QueueShape.TAIL_AT, tail.segment, pointer);
        tail.segment = pointer;
        tail.position = 0;
        return true;
    }
}
