package io.leasehold.structures.internal.node.queue;

import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.format.queue.SegmentLayout;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Finds the claimed elements that have to go to another consumer: those that were released, and those whose consumer is silent. Not
/// thread-safe.
///
/// The node is one more observer by the rule of `Leftovers`, on behalf of all consumers that call. So it needs no help from one-sided
/// consumers, and forgetting what it has seen only delays an element.
final class ResidentClaims {
    private static final int SEARCHES_PER_VISIBILITY = 4;
    /// A search is also due when the head has moved so far, which keeps each search short.
    private static final int LAG_SLOTS = 4 << 10;
    /// Beyond these the consumers have to search for themselves.
    private static final int SLOTS_MAX = 64 << 10;
    private static final int CLAIMS_MAX = 64 << 10;
    /// A claim with its entry in the map and among those that are due.
    private static final int CLAIM_BYTES = 128;

    private final ResidentMemory memory;
    private final ResidentSegments segments;
    private final SegmentLayout layout;
    private final Charge charge;
    /// By the address of their words, the oldest first.
    private Map<Long, Claim> open = new LinkedHashMap<>();
    private Deque<Claim> due = new ArrayDeque<>();
    // Each slot before this place is taken for good, or has its claim among the open ones.
    private long segment;
    private int position;
    private boolean hasSearched;
    private long searchedNanos;
    private long released;

    private static final class Claim {
        final long segment;
        final int position;
        /// The claim's word as it was last read, and the time at which the node first saw that value.
        long hold;
        long seenNanos;

        Claim(long segment, int position) {
            this.segment = segment;
            this.position = position;
        }
    }

    ResidentClaims(ResidentMemory memory, ResidentSegments segments) {
        this.memory = memory;
        this.segments = segments;
        layout = segments.layout;
        charge = memory.payer().charge(Purpose.BOOKKEEPING, "");
    }

    /// The count of releases before the last search.
    long released() {
        return released;
    }

    /// Whether it is timing a claim, which a consumer that comes rarely relies on.
    boolean isWatching() {
        return !open.isEmpty();
    }

    /// Whether an element may have come back that [#firstKnown] has not returned yet.
    boolean mayHaveMore() {
        return !due.isEmpty() || rootWord(QueueShape.RELEASED_AT) != released;
    }

    /// As [#firstKnown], after a search if that is due.
    @Nullable ElementPlace first() {
        // What was released since may go before all that is known.
        ElementPlace known = rootWord(QueueShape.RELEASED_AT) == released ? firstKnown() : null;
        if (known != null || !isSearchDue()) {
            return known;
        }
        search();
        return firstKnown();
    }

    /// The oldest element that the last search has found, of those whose words have not changed since.
    @Nullable ElementPlace firstKnown() {
        for (Claim claim = due.peek(); claim != null; claim = due.peek()) {
            if (segments.isUpToHead(claim.segment) && holdOf(claim) == claim.hold) {
                ElementPlace place = segments.place(claim.segment, claim.position);
                if (place != null && place.hold() == claim.hold) {
                    return place;
                }
            }
            due.remove();
        }
        return null;
    }

    /// Stops watching an element that the node has taken for good.
    void forget(long address) {
        if (!open.isEmpty() && open.remove(address) != null && open.isEmpty()) {
            open = new LinkedHashMap<>();
            due = new ArrayDeque<>();
            charge.set(0);
        }
    }

    private long rootWord(int at) {
        return memory.word(memory.root() + at);
    }

    private long holdOf(Claim claim) {
        return memory.word(layout.hold(claim.segment, claim.position));
    }

    private boolean isSearchDue() {
        segments.head.update();
        return !hasSearched || mayHaveMore() || lag() >= LAG_SLOTS
                || memory.nanos() - searchedNanos >= rootWord(QueueShape.VISIBILITY_AT) / SEARCHES_PER_VISIBILITY;
    }

    private long lag() {
        return layout.between(segment, position, segments.head.segment, segments.head.position);
    }

    private void search() {
        // A search that is declined half-way stays due.
        hasSearched = false;
        released = rootWord(QueueShape.RELEASED_AT);
        searchedNanos = memory.nanos();
        dropSettled();
        followHead();
        long visibilityNanos = rootWord(QueueShape.VISIBILITY_AT);
        for (Claim claim : open.values()) {
            long hold = holdOf(claim);
            if (hold != claim.hold) {
                claim.hold = hold;
                claim.seenNanos = memory.nanos();
            }
            int state = QueueSlot.state(hold);
            if (state == QueueSlot.RELEASED || (state == QueueSlot.CLAIMED && searchedNanos - claim.seenNanos >= visibilityNanos)) {
                due.add(claim);
            }
        }
        hasSearched = true;
    }

    /// It makes new collections, since their tables never shrink.
    private void dropSettled() {
        Map<Long, Claim> left = new LinkedHashMap<>();
        open.forEach((address, claim) -> {
            if (segments.isUpToHead(claim.segment) && QueueSlot.state(holdOf(claim)) != QueueSlot.TAKEN) {
                left.put(address, claim);
            }
        });
        open = left;
        due = new ArrayDeque<>();
        charge.set((long) open.size() * CLAIM_BYTES);
    }

    /// Opens a claim for each slot that the head has passed since the last search, and that is not taken for good.
    private void followHead() {
        ResidentSegments.Cursor first = segments.first;
        first.update();
        segments.head.update();
        if (segment == 0 || !segments.isUpToHead(segment) || layout.between(segment, position, first.segment, first.position) > 0) {
            segment = first.segment;
            position = first.position;
        }
        for (int slots = 0; lag() > 0; slots++) {
            if (slots == SLOTS_MAX) {
                throw new Declined("the search takes too long for a call");
            }
            if (position == layout.slots()) {
                segment = segments.successor(segment);
                position = 0;
            }
            long address = layout.hold(segment, position);
            if (QueueSlot.state(memory.word(address)) != QueueSlot.TAKEN) {
                if (open.size() == CLAIMS_MAX || !memory.payer().mayStore(CLAIM_BYTES)) {
                    throw new Declined("the node has no room to watch another claim");
                }
                open.put(address, new Claim(segment, position));
                charge.add(CLAIM_BYTES);
            }
            position++;
        }
    }

    void close() {
        charge.close();
    }
}
