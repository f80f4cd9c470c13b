package io.leasehold.structures.internal.node.queue;

import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.format.queue.SegmentLayout;
import io.leasehold.structures.internal.protocol.call.QueueProtocol;

/// Computes the length of a queue from its two ends, as long as every element between them is known to wait. Not thread-safe.
///
/// A client that removes an element from the middle first marks the element at the head; see `Removal`. So once the node has seen all slots
/// free, they stay free for as long as the node finds the head's slot free, and takes each element itself. Acknowledged delivery has no
/// such marks.
final class ResidentLength {
    static final int UNKNOWN = -1;
    /// The most slots that one call checks. Together they are as long as the longest element of a call.
    private static final int SLOTS_MAX = QueueProtocol.ELEMENT_BYTES_MAX / QueueSlot.BYTES;
    private static final int PAGE_SLOTS = 256;

    private final ResidentMemory memory;
    private final ResidentSegments segments;
    private final SegmentLayout layout;
    private final boolean isAcknowledged;
    /// The number of the slot from which on all are free, if the head is still there.
    private long freeFrom = UNKNOWN;

    ResidentLength(ResidentMemory memory, ResidentSegments segments, boolean isAcknowledged) {
        this.memory = memory;
        this.segments = segments;
        this.isAcknowledged = isAcknowledged;
        layout = segments.layout;
    }

    /// Notes that the node has taken elements from `first` on.
    void noteTaken(ElementPlace first, int count) {
        freeFrom = first.hold() == 0 && freeFrom == layout.number(first.segment(), first.position()) ? freeFrom + count : UNKNOWN;
    }

    /// The number of slots from the head to the tail as their cursors stand, if all of them were free at one time of the call.
    long between() {
        ResidentSegments.Cursor head = segments.head;
        long slots = layout.between(head.segment, head.position, segments.tail.segment, segments.tail.position);
        long from = layout.number(head.segment, head.position);
        if (isAcknowledged || slots < 0 || (from != freeFrom && (slots > SLOTS_MAX || !areFree(slots))) || !areFree(Math.min(1, slots))) {
            freeFrom = UNKNOWN;
            return UNKNOWN;
        }
        freeFrom = from == freeFrom || isTailCurrent() ? from : UNKNOWN;
        return slots;
    }

    /// An element that was put since the cursor was moved may have been removed before the head was read.
    private boolean isTailCurrent() {
        ResidentSegments.Cursor tail = segments.tail;
        return tail.isAtEnd() ? segments.successor(tail.segment) == 0 : memory.word(layout.run(tail.segment, tail.position)) == 0;
    }

    private boolean areFree(long slots) {
        long[] words = new long[2 * (int) Math.min(slots, PAGE_SLOTS)];
        long segment = segments.head.segment;
        int position = segments.head.position;
        long holds = 0;
        for (long left = slots; left > 0 && holds == 0;) {
            if (position == layout.slots()) {
                segment = segments.successor(segment);
                position = 0;
            }
            int count = (int) Math.min(left, Math.min(PAGE_SLOTS, layout.slots() - position));
            memory.read(layout.run(segment, position), words, 0, 2 * count);
            for (int i = 0; i < count; i++) {
                holds |= words[2 * i + 1];
            }
            position += count;
            left -= count;
        }
        return holds == 0;
    }
}
