package io.leasehold.structures.internal.node.cache;

import com.google.common.collect.Iterators;
import com.google.common.collect.Lists;
import io.leasehold.lease.internal.ledger.Budget;
import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.ledger.Payer;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.structures.internal.protocol.map.ChangeEvent;
import io.leasehold.structures.internal.protocol.map.EventPage;
import io.leasehold.structures.internal.protocol.map.Position;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;

/// Keeps the latest events of one partition, on the node's Java heap. It knows no reader, so none can stall a writer or make it grow.
/// Thread-safe.
public final class EventLog {
    private static final int BYTES_MAX = 4 << 20;
    /// A page takes no further event after so many bytes.
    private static final int PAGE_BYTES = 256 << 10;

    private final long id;
    private final Budget budget;
    private final Charge charge;
    private Deque<ChangeEvent> events = new ArrayDeque<>();
    private long bytes;
    private long last;
    /// So many events follow the last that readers can see.
    private long unpublished;

    public EventLog(long id, Payer payer, String structure) {
        this.id = id;
        budget = payer.budget();
        charge = payer.evictable(Purpose.EVENTS, structure, this::evict);
    }

    /// The number of the last event.
    public synchronized long last() {
        return last;
    }

    /// Adds an event, which readers get after the next [#publish()].
    public synchronized void add(ChangeEvent event) {
        unpublished++;
        events.addLast(event);
        bytes += event.heapBytes();
        long change = chargeOf(event);
        while (bytes > BYTES_MAX) {
            change -= dropOldest();
        }
        charge.usage().note();
        charge.add(change);
        if (change > 0 && charge.mustShrink()) {
            evict(change);
        }
    }

    private long chargeOf(ChangeEvent event) {
        return event.heapBytes() + rounding(event.previous()) + rounding(event.value());
    }

    private long rounding(byte[] value) {
        return budget.arrayBytes(value.length) - budget.arrayBytes(0) - value.length;
    }

    private long dropOldest() {
        ChangeEvent oldest = events.removeFirst();
        bytes -= oldest.heapBytes();
        return chargeOf(oldest);
    }

    private synchronized void evict(long wantedBytes) {
        long freedBytes = 0;
        while (freedBytes < wantedBytes && !events.isEmpty()) {
            freedBytes += dropOldest();
        }
        charge.add(-freedBytes);
        if (events.isEmpty()) {
            // A deque never shrinks.
            events = new ArrayDeque<>();
        }
    }

    /// Makes the added events visible to readers. Call it once the changes are in the map, since a reader that has seen an event must find
    /// its change there.
    public synchronized void publish() {
        last += unpublished;
        unpublished = 0;
    }

    /// Drops all events, and counts so many further ones that it does not have.
    public synchronized void skip(long count) {
        last += count;
        evict(Long.MAX_VALUE);
    }

    public synchronized EventPage read(Position after, boolean withValues) {
        if (after.log() != id || after.sequence() > last || after.sequence() < last - Math.max(0, events.size() - unpublished)) {
            return new EventPage(new Position(id, last), 0, true, List.of());
        }
        // Most readers are near the end.
        Iterator<ChangeEvent> latest = events.descendingIterator();
        Iterators.advance(latest, (int) unpublished);
        List<ChangeEvent> unread = Lists.newArrayList(Iterators.limit(latest, (int) (last - after.sequence())));
        List<ChangeEvent> page = new ArrayList<>();
        for (long pageBytes = 0; pageBytes < PAGE_BYTES && !unread.isEmpty(); pageBytes += page.getLast().heapBytes()) {
            page.add(withValues ? unread.removeLast() : unread.removeLast().withoutValues());
        }
        return new EventPage(new Position(id, after.sequence() + page.size()), unread.size(), false, page);
    }

    public synchronized void close() {
        evict(Long.MAX_VALUE);
        charge.close();
    }
}
