package io.leasehold.structures.internal.client.queue.onesided;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.format.queue.SegmentLayout;
import io.leasehold.structures.internal.format.queue.SlotPage;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.retry.RetryBudget;

/// Removes one element from the midst of a queue whose consumers take several together by a CAS of the first one's slot, and look at
/// the others only before that. For one thread.
///
/// It *marks* the element, then the first one that is left to take, and then takes its own. Consumers take nothing that is marked
/// together with others. So nobody takes the element with others before it once the first is marked:
/// - who meant to begin at the first, and had not seen the mark behind it, finds the first changed, and takes only that;
/// - who begins at a later one has looked at the slots behind it after all before it had been taken, thus after the mark.
///
/// And who begins at the element itself changes the same slot. About five round trips.
final class Removal {
    private static final int PAGE = 1024;

    private final Segments segments;
    private final SegmentLayout layout;
    private final ElementPlace place;
    private final RetryBudget budget;
    private final long mark;
    private final long taken;
    /// The word of the slot as it was seen last.
    private long hold;

    Removal(Segments segments, ElementPlace place, RetryBudget budget) {
        this.segments = segments;
        this.place = place;
        this.budget = budget;
        layout = segments.layout;
        mark = newMark(place.hold());
        taken = QueueSlot.hold(QueueSlot.TAKEN, 1, segments.nextTag());
        hold = place.hold();
    }

    private long newMark(long replaced) {
        return QueueSlot.markOver(replaced, segments.nextTag());
    }

    /// @return whether this call removed the element
    /// @throws OutcomeUnknownException if that cannot be known
    boolean remove() {
        return segments.changeSlot(place, budget, access -> {
            take(access);
            if (hold == taken) {
                segments.retireTaken(place);
            }
            return hold == taken;
        });
    }

    /// Takes the element, unless somebody else does.
    private void take(Access access) {
        while (QueueSlot.isLeft(hold)) {
            if (change(access, mark)) {
                if (!markFirst(access) || change(access, taken)) {
                    return;
                }
                if (QueueSlot.isLeft(hold)) {
                    // Others remove here as well: the pauses decide.
                    budget.restart(new StaleAccess("another client has marked the same element", null));
                }
            } else if (QueueSlot.isLeft(hold)) {
                budget.lostRace();
            }
        }
    }

    /// Changes the slot, if it is as it was seen last.
    private boolean change(Access access, long to) {
        long before = swap(access, place.segment(), place.position(), hold, to);
        // It may have been changed before, and the answer was lost.
        boolean isMade = before == hold || before == to;
        hold = isMade ? to : before;
        return isMade;
    }

    private long swap(Access access, long segment, int position, long expected, long to) {
        int swap = access.compareAndSwap(layout.hold(segment, position), expected, to);
        access.execute();
        long before = access.previous(swap);
        access.next();
        return before;
    }

    /// Marks the first element that is left to take, unless it is the one to remove.
    ///
    /// @return whether that one has not been taken with others before it, and will not be
    private boolean markFirst(Access access) {
        Segments.Place first = segments.firstLeft(access);
        long segment = first.segment();
        int position = first.position();
        while (SegmentLayout.distance(segment, place.segment()) >= 0) {
            if (position < segments.slots()) {
                SlotPage page = segments.page(access, segment, position, Math.min(position + PAGE, segments.slots()));
                position = page.firstLeft(position);
                if (segment == place.segment() && position >= place.position()) {
                    return position == place.position();
                }
                if (position < page.end) {
                    if (swap(access, segment, position, page.hold(position), newMark(page.hold(position))) == page.hold(position)) {
                        return true;
                    }
                    budget.lostRace();
                }
            } else {
                segment = segments.successor(access, segment);
                position = 0;
            }
        }
        return false;
    }
}
