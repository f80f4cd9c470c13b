package io.leasehold.structures.internal.node.queue;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.format.queue.SegmentLayout;
import io.leasehold.structures.internal.format.queue.SlotPage;
import io.leasehold.structures.internal.protocol.call.QueueProtocol;
import java.util.BitSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Looks at the elements that wait in a queue, by the rules of `QueueScan`. It changes nothing. Not thread-safe.
final class ResidentLook {
    /// A look at more slots would keep other calls waiting, so it is left to the client.
    private static final int SLOTS_MAX = 256 << 10;
    private static final int FIRST_PAGE_SLOTS = 16;
    private static final int PAGE_SLOTS = 1024;

    private final ResidentMemory memory;
    private final ResidentSegments segments;
    private final SegmentLayout layout;
    private final boolean isAcknowledged;
    private final ElementCopier copier;
    private final ResidentLength length;

    // Where the look goes on, and how much it may still read.
    private long segment;
    private int position;
    private int slotsLeft;
    private @Nullable ElementPlace front;

    ResidentLook(ResidentMemory memory, ResidentSegments segments, boolean isAcknowledged, ElementCopier copier, ResidentLength length) {
        this.memory = memory;
        this.segments = segments;
        layout = segments.layout;
        this.isAcknowledged = isAcknowledged;
        this.copier = copier;
        this.length = length;
    }

    private void begin() {
        begin(isAcknowledged ? segments.first : segments.head);
    }

    private void begin(ResidentSegments.Cursor from) {
        from.update();
        segment = from.segment;
        position = from.position;
        slotsLeft = SLOTS_MAX;
    }

    private SlotPage page(int slots) {
        slotsLeft -= slots;
        if (slotsLeft < 0) {
            throw new Declined("the look takes too long for a call");
        }
        int start = SlotPage.startWithout(position);
        int end = Math.min(position + slots, layout.slots());
        long[] words = new long[2 * (end - start)];
        memory.read(layout.run(segment, start), words, 0, words.length);
        return new SlotPage(segment, start, end, words);
    }

    /// Goes on behind `page`, and returns false if nothing had been put there.
    private boolean pass(SlotPage page) {
        if (page.firstVacantAnywhere(position) < page.end) {
            return false;
        }
        position = page.end;
        if (position == layout.slots()) {
            segment = segments.successor(segment);
            position = 0;
        }
        return segment != 0;
    }

    /// Shows the elements that wait from a place on to `visitor`, until that returns false or the walk has become too long for a call.
    /// The place may have been recycled since it was known; then the walk begins with the first element.
    void walk(long fromSegment, int fromPosition, boolean withClaimed, Predicate<ElementPlace> visitor) {
        begin();
        if (fromSegment != 0 && SegmentLayout.distance(segment, fromSegment) >= 0) {
            segments.requireSlot(fromPosition);
            segment = fromSegment;
            position = fromPosition;
        }
        for (int slots = FIRST_PAGE_SLOTS; slots <= slotsLeft; slots = Math.min(PAGE_SLOTS, layout.slots())) {
            SlotPage page = page(slots);
            BitSet waiting = page.waiting(position, withClaimed);
            for (int at = position; at < page.end; at++) {
                if (waiting.get(at) && !visitor.test(page.place(at))) {
                    position = at;
                    return;
                }
            }
            if (!pass(page)) {
                segment = 0;
                position = 0;
                return;
            }
        }
    }

    /// Appends the place where the last [#walk] has stopped.
    void putPlace(GrowingBuffer results) {
        results.room(QueueProtocol.PLACE_BYTES).putLong(segment).putInt(position);
    }

    int count() {
        begin();
        ResidentSegments.Cursor tail = segments.tail;
        tail.update();
        long known = tail.isAtEnd() && segments.successor(tail.segment) != 0 ? ResidentLength.UNKNOWN : length.between();
        if (known != ResidentLength.UNKNOWN) {
            return (int) Math.min(known, Integer.MAX_VALUE);
        }
        if ((long) SegmentLayout.distance(segment, memory.word(memory.root() + QueueShape.TAIL_AT)) * layout.slots() > SLOTS_MAX) {
            throw new Declined("the queue is too long for a call");
        }
        int count = 0;
        for (int slots = FIRST_PAGE_SLOTS; ; slots = Math.min(PAGE_SLOTS, layout.slots())) {
            SlotPage page = page(slots);
            count += page.waiting(position).cardinality();
            if (!pass(page)) {
                return count;
            }
        }
    }

    /// How many elements fit behind the tail, by the rule of `Room`. It counts the slots only if the two ends are too far apart to tell.
    int room() {
        front = null;
        int capacity = QueueShape.capacityIn(memory.word(memory.root() + QueueShape.CAPACITY_AT));
        if (capacity == QueueOptions.UNBOUNDED) {
            return capacity;
        }
        begin(segments.head);
        ResidentSegments.Cursor tail = segments.tail;
        long between = layout.between(segment, position, tail.segment, tail.position);
        if (between < capacity) {
            return (int) (capacity - Math.max(0, between));
        }
        if (!segments.head.isAtEnd() && length.between() != ResidentLength.UNKNOWN) {
            // If a client takes this element meanwhile, a watch for the word that it had ends at once.
            front = new ElementPlace(segment, position, 0, 0, 0);
            return 0;
        }
        if (between > SLOTS_MAX) {
            throw new Declined("the queue is too long for a call");
        }
        ElementPlace first = null;
        int waiting = 0;
        for (long left = between; left > 0;) {
            if (position == layout.slots()) {
                segment = segments.successor(segment);
                position = 0;
            }
            SlotPage page = page((int) Math.min(left, Math.min(PAGE_SLOTS, layout.slots() - position)));
            BitSet found = page.waiting(position);
            first = first != null || found.isEmpty() ? first : page.place(found.nextSetBit(0));
            waiting += found.cardinality();
            left -= page.end - position;
            position = page.end;
        }
        front = waiting < capacity ? null : first;
        return Math.max(0, capacity - waiting);
    }

    /// Appends the front of `QueueProtocol` if the last [#room] has found none.
    void putFront(GrowingBuffer results) {
        if (front != null) {
            results.room(QueueProtocol.PLACE_BYTES + Long.BYTES).putLong(front.segment()).putInt(front.position()).putLong(front.hold());
        }
    }

    /// Writes the results of `QueueProtocol.FIRST`.
    void putFirst(boolean withElement, GrowingBuffer results) {
        for (int attempt = 0; attempt < ResidentSegments.ATTEMPTS_MAX; attempt++) {
            ElementPlace place = first();
            if (place == null || !withElement) {
                results.room(1).put((byte) (place == null ? 0 : 1));
                return;
            }
            segments.requireNoneReturned(place);
            if (tryPut(place, results)) {
                return;
            }
        }
        throw Declined.busy("other clients keep taking the first element");
    }

    private @Nullable ElementPlace first() {
        begin();
        for (int slots = FIRST_PAGE_SLOTS; ; slots = Math.min(PAGE_SLOTS, layout.slots())) {
            SlotPage page = page(slots);
            int first = page.waiting(position).nextSetBit(0);
            if (first >= 0) {
                return page.place(first);
            }
            int vacant = page.firstVacantAnywhere(position);
            // What was taken before it may have waited when it was read: the words of a page are not all of one time.
            if (position < vacant && vacant < page.end) {
                position = vacant;
            } else if (!pass(page)) {
                return null;
            }
        }
    }

    /// Returns false if a client has taken the element meanwhile.
    private boolean tryPut(ElementPlace place, GrowingBuffer results) {
        int start = results.bytes().position();
        results.room(1).put((byte) 1);
        copier.putBytes(place, results);
        position = place.position();
        if (!page(1).waiting(position).get(position)) {
            results.bytes().position(start);
            return false;
        }
        return true;
    }
}
