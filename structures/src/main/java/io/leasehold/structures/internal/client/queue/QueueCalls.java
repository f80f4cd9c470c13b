package io.leasehold.structures.internal.client.queue;

import static io.leasehold.structures.internal.protocol.call.QueueProtocol.CHANGE;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.CLAIM;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.DAMAGED;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.EMPTY;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.PLACE_BYTES;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.PUT;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.TAKE;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.TAKEN_LAST;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Has the node put and take elements. One-sided operations on an end of the queue take turns, a round trip each, whereas calls overlap.
/// `QueueService` is the other end. Thread-safe.
final class QueueCalls<E> {
    private final CallLink link;
    private final Codec<E> codec;
    private final Segments segments;
    private final QueueTail tail;
    private final QueueHead<E> head;
    /// Polling an empty queue one-sidedly changes nothing, so an outage leaves no waiting consumer in doubt.
    private volatile boolean wasEmpty;

    QueueCalls(CallLink link, Codec<E> codec, Segments segments, QueueTail tail, QueueHead<E> head) {
        this.link = link;
        this.codec = codec;
        this.segments = segments;
        this.tail = tail;
        this.head = head;
    }

    private boolean isReady(int operations) {
        return (link.hasEngine() || !segments.shape.isAcknowledged()) && link.isReady(true, operations);
    }

    /// Puts some, all or none of the elements after the `published` ones, and returns whether all are in the queue.
    boolean put(List<E> elements, AtomicInteger published) {
        int from = published.get();
        int count = elements.size() - from;
        if (count < 1 || count > QueueSlot.RUN_MAX || !isReady(count)) {
            return false;
        }
        int[] lengths = new int[count];
        long bytes = 0;
        for (int i = 0; i < count; i++) {
            lengths[i] = codec.encodedBytes(elements.get(from + i));
            bytes += Integer.toUnsignedLong(lengths[i]);
        }
        if (bytes > StructureCalls.ENTRY_BYTES_MAX) {
            return false;
        }
        ByteBuffer request = CallLink.newRequest(true, 2 + count * Integer.BYTES + (int) bytes).put(PUT).put((byte) count);
        MemorySegment whole = MemorySegment.ofArray(StructureCalls.arrayOf(request));
        for (int i = 0; i < count; i++) {
            codec.encode(elements.get(from + i), StructureCalls.putRoom(request, whole, lengths[i]));
        }
        long since = link.since();
        ByteBuffer results = link.call(request, true);
        int put = results == null ? 0 : results.get();
        if (results != null && put > 0) {
            tail.follow(getPlace(results), since);
        }
        return published.addAndGet(put) == elements.size();
    }

    /// As [QueueHead#take], on either path.
    boolean take(int most, List<Taken<E>> harvest) {
        boolean calls = most == 1 && (link.isForced() || !wasEmpty) && isReady(1);
        boolean isLast = !calls ? head.take(most, harvest) : segments.shape.isAcknowledged() ? claim(harvest) : takeOne(harvest);
        if (wasEmpty != harvest.isEmpty()) {
            wasEmpty = harvest.isEmpty();
        }
        return isLast;
    }

    private boolean takeOne(List<Taken<E>> harvest) {
        long since = link.since();
        ByteBuffer results = link.call(CallLink.newRequest(true, 1).put(TAKE), true);
        if (results == null) {
            return head.take(1, harvest);
        }
        byte outcome = results.get();
        boolean isLast = outcome == EMPTY || outcome == TAKEN_LAST;
        head.follow(getPlace(results), since, isLast);
        if (outcome == DAMAGED) {
            harvest.add(new Taken<>(null, new IllegalStateException("element block is damaged"), null));
        } else if (outcome != EMPTY) {
            harvest.add(decode(getElement(results), null));
        }
        return isLast;
    }

    /// Only an observer can tell that a claim has lapsed, so the client itself looks for elements that have come back.
    private boolean claim(List<Taken<E>> harvest) {
        head.takeDue(harvest);
        if (!harvest.isEmpty()) {
            return false;
        }
        long since = link.since();
        long tag = segments.nextTag();
        ByteBuffer results = link.call(CallLink.newRequest(true, 1 + Long.BYTES).put(CLAIM).putLong(tag), true);
        if (results == null || results.get() == EMPTY) {
            return head.take(1, harvest);
        }
        Segments.Place behind = getPlace(results);
        head.follow(behind, since, false);
        harvest.add(decode(getElement(results), new ElementPlace(behind.segment(), behind.position() - 1,
                QueueSlot.hold(QueueSlot.CLAIMED, 1, tag), results.getInt(), results.getLong())));
        head.noteReleased(results.getLong());
        return false;
    }

    /// As [QueueScan#change]; `null` if the client has to do it.
    @Nullable Boolean change(ElementPlace place, long to) {
        ByteBuffer results = !isReady(1) ? null : link.call(CallLink.newRequest(true, 1 + PLACE_BYTES + 2 * Long.BYTES).put(CHANGE)
                .putLong(place.segment()).putInt(place.position()).putLong(place.hold()).putLong(to), true);
        return results == null ? null : results.get() != 0;
    }

    private Taken<E> decode(MemorySegment element, @Nullable ElementPlace place) {
        try {
            return new Taken<>(codec.decode(element), null, place);
        } catch (RuntimeException e) {
            return new Taken<>(null, e, place);
        }
    }

    private static MemorySegment getElement(ByteBuffer from) {
        int length = StructureCalls.skipBytes(from);
        return MemorySegment.ofArray(StructureCalls.arrayOf(from)).asSlice(from.position() - length, length);
    }

    private static Segments.Place getPlace(ByteBuffer from) {
        return new Segments.Place(from.getLong(), from.getInt());
    }
}
