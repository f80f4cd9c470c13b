package io.leasehold.structures.internal.node.queue;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.format.queue.SegmentLayout;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Changes elements wherever they are in the node's memory: it settles claims as `QueueScan` does, and removes as `Removal` does. Not
/// thread-safe.
final class ResidentChanges {
    private static final long TAKEN = QueueSlot.hold(QueueSlot.TAKEN, 1, ResidentSegments.TAG);

    private final ResidentMemory memory;
    private final ResidentSegments segments;
    private final SegmentLayout layout;
    /// `null` unless delivery is acknowledged.
    private final @Nullable ResidentClaims claims;

    ResidentChanges(ResidentMemory memory, ResidentSegments segments, @Nullable ResidentClaims claims) {
        this.memory = memory;
        this.segments = segments;
        this.claims = claims;
        layout = segments.layout;
    }

    /// Acknowledges, releases or renews a claim, and returns whether its word was `expected`.
    boolean change(long segment, int position, long expected, long desired) {
        boolean isMade = exists(segment, position) && swap(segment, position, expected, desired);
        if (isMade && QueueSlot.state(desired) == QueueSlot.TAKEN) {
            segments.recycle();
        }
        return isMade;
    }

    /// Runs `AckAll`.
    void acknowledgeAll(ByteBuffer operation) {
        int count = operation.getChar();
        if (count > Math.min(StructureCalls.BATCH_MAX, memory.atomicsMax())) {
            throw new Declined("a call cannot have so many claims");
        }
        // A call that is declined must have changed nothing, so it first looks at all slots.
        List<ElementPlace> held = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            ElementPlace place = new ElementPlace(operation.getLong(), operation.getInt(), operation.getLong(), 0, 0);
            if (exists(place.segment(), place.position()) && memory.word(layout.hold(place.segment(), place.position())) == place.hold()) {
                held.add(place);
            }
        }
        for (ElementPlace place : held) {
            boolean _ = swap(place.segment(), place.position(), place.hold(), TAKEN);
        }
        segments.recycle();
    }

    private boolean exists(long segment, int position) {
        segments.requireSlot(position);
        return segments.holds(segment);
    }

    private boolean swap(long segment, int position, long expected, long desired) {
        long run = memory.word(layout.run(segment, position));
        if (!memory.compareAndSet(layout.hold(segment, position), expected, desired)) {
            return false;
        }
        if (QueueSlot.state(desired) == QueueSlot.RELEASED) {
            memory.add(memory.root() + QueueShape.RELEASED_AT, 1);
        } else if (QueueSlot.state(desired) == QueueSlot.TAKEN) {
            segments.retireIfHeavy(segment, run, 1);
            if (claims != null) {
                claims.forget(layout.hold(segment, position));
            }
        }
        return true;
    }

    /// Takes an element out of the queue, and returns false if a consumer has been quicker.
    ///
    /// After a lost race the client calls again. The marks that it may have set by then only make consumers take one element at a time.
    boolean remove(long tag, long segment, int position, long expected) {
        if (claims != null) {
            return change(segment, position, expected, TAKEN);
        }
        long hold = exists(segment, position) ? memory.word(layout.hold(segment, position)) : TAKEN;
        if (!QueueSlot.isLeft(hold)) {
            return false;
        }
        long mark = QueueSlot.markOver(hold, tag);
        requireWon(swap(segment, position, hold, mark));
        ElementPlace first = segments.firstLeft();
        long ahead = first == null ? -1 : layout.between(first.segment(), first.position(), segment, position);
        if (first == null || ahead < 0) {
            return false;
        }
        requireWon(ahead == 0 || swap(first.segment(), first.position(), first.hold(), QueueSlot.markOver(first.hold(), tag)));
        requireWon(change(segment, position, mark, TAKEN));
        return true;
    }

    static void requireWon(boolean hasWon) {
        if (!hasWon) {
            throw Declined.busy("another client has changed the element");
        }
    }
}
