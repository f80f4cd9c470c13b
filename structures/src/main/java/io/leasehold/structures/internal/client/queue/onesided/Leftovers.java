package io.leasehold.structures.internal.client.queue.onesided;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.format.queue.SlotPage;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.retry.RetryBudget;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.util.ArrayDeque;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Finds elements that were claimed and have to go to another consumer: with `DeliveryMode.ACKNOWLEDGED`, those that were released,
/// and those whose consumer is silent: it may be slow, paused or dead, and nobody can tell. Thread-safe.
///
/// The rule is the observer's own: whoever saw a slot's word unchanged for all of the queue's visibility, by its own monotonic
/// clock from after a READ to before another, may take the slot from its consumer. No clocks are compared across machines, and a
/// consumer that changes the word in time (`Delivery.renew`) is safe, since whoever saw the word before has to begin anew. The
/// consumer that lost its slot finds that out by its own CAS, which fails.
final class Leftovers {
    private final Segments segments;
    private final ReentrantLock lock = new ReentrantLock();
    /// Claims, and when this observer saw them first.
    private volatile Map<ElementPlace, Long> seen = new HashMap<>();
    /// Segments with nothing left to claim for the first time: which of their elements are not TAKEN.
    private volatile Map<Long, Window> windows = new HashMap<>();
    private final ArrayDeque<ElementPlace> due = new ArrayDeque<>();
    private long searchedNanos;
    private long releasedThen;
    private volatile boolean hasReleased;

    /// The slots `[from, to)`, and the segment after theirs, or 0.
    private record Window(int from, int to, long next) {
    }

    Leftovers(Segments segments) {
        this.segments = segments;
        searchedNanos = segments.memory.clock().getAsLong();
    }

    /// Takes over what an observer on an earlier memory has seen, so that an idle handle does not restart the visibility timeouts.
    void continueFrom(Leftovers previous) {
        seen = previous.seen;
        windows = previous.windows;
        searchedNanos -= segments.shape().visibilityNanos();
    }

    /// Has the next [#pollDue] search, since this client has released an element.
    void noteRelease() {
        hasReleased = true;
    }

    /// Elements that may be handed out again, oldest first.
    ///
    /// Costs nothing unless `released` (the word of the root) has changed since the last search or a quarter of the visibility
    /// has passed; then about one round trip for each segment that has such elements. None if another thread is searching.
    ///
    /// @return one for the caller to try, or `null`
    @Nullable ElementPlace pollDue(long released, TimeLimit timeout) {
        if (!lock.tryLock()) {
            return null;
        }
        try {
            long now = segments.memory.clock().getAsLong();
            if (hasReleased || released != releasedThen
                    || (due.isEmpty() && now - searchedNanos >= segments.shape().visibilityNanos() / 4)) {
                hasReleased = false;
                search(timeout);
                releasedThen = released;
                searchedNanos = now;
            }
            return due.poll();
        } finally {
            lock.unlock();
        }
    }

    private void search(TimeLimit timeout) {
        RetryBudget budget = timeout.budget(segments.memory, "search for elements to hand out again");
        try (Access access = segments.memory.access()) {
            while (true) {
                try {
                    due.clear();
                    searchFromFirst(access);
                    return;
                } catch (StaleAccess | OutcomeUnknownException e) {
                    budget.restart(e);
                    access.restart();
                }
            }
        }
    }

    private void searchFromFirst(Access access) {
        Map<Long, Window> searched = new HashMap<>();
        Map<ElementPlace, Long> noted = new HashMap<>();
        long segment = segments.read(access, segments.root(QueueShape.FIRST_AT));
        while (segment != 0) {
            Window window = windows.get(segment);
            if (window == null || window.from < window.to) {
                window = searchSegment(access, segment, window, noted);
            }
            searched.put(segment, window);
            segment = window.next;
        }
        searched.values().removeIf(window -> window.next == 0);
        windows = searched;
        seen = noted;
    }

    /// Looks at the slots in `window`, or at all if it is `null`.
    ///
    /// @return what is left of it, without a next segment if this one still has elements that nobody has claimed
    private Window searchSegment(Access access, long segment, @Nullable Window window, Map<ElementPlace, Long> noted) {
        int from = window == null ? 0 : window.from;
        int to = window == null ? segments.slots() : window.to;
        int start = SlotPage.startWithout(from);
        long looked = segments.memory.clock().getAsLong();
        int slots = segments.addSlots(access, segment, start, to);
        int next = segments.addNext(access, segment);
        access.execute();
        SlotPage page = new SlotPage(segment, start, to, access.data(slots));
        long successor = segments.successor(access, segment, next);
        access.next();
        int low = to;
        int high = from;
        for (int i = from; i < to; i++) {
            int state = QueueSlot.state(page.hold(i));
            if (state == QueueSlot.FREE) {
                // Nothing behind it has been claimed.
                return new Window(Math.min(low, i), segments.slots(), 0);
            }
            if (state != QueueSlot.TAKEN) {
                low = Math.min(low, i);
                high = i + 1;
                ElementPlace place = page.place(i);
                if (state == QueueSlot.RELEASED || isSilent(place, looked, noted)) {
                    due.add(place);
                }
            }
        }
        return new Window(low, high, successor);
    }

    /// Whether the claim was seen at least the visibility before `lookedNanos`; otherwise notes that it was seen now.
    private boolean isSilent(ElementPlace place, long lookedNanos, Map<ElementPlace, Long> noted) {
        Long before = seen.get(place);
        noted.put(place, before != null ? before : segments.memory.clock().getAsLong());
        return before != null && lookedNanos - before >= segments.shape().visibilityNanos();
    }
}
