package io.leasehold.structures.internal.client.queue;

import static io.leasehold.structures.internal.protocol.call.QueueProtocol.CHANGE;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.CLAIM;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.DAMAGED;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.EMPTY;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.PLACE_BYTES;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.PUT;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.TAKE;
import static io.leasehold.structures.internal.protocol.call.QueueProtocol.TAKEN_LAST;

import com.google.common.primitives.Bytes;
import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.protocol.call.QueueProtocol;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.value.ArrayCodec;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Has the node put and take elements. One-sided operations on an end of the queue take turns, a round trip each, whereas calls overlap.
/// `QueueService` is the other end. Thread-safe.
final class QueueCalls<E> {
    /// A request takes no further element after so many bytes.
    private static final int FULL_BYTES = ResidentCaller.REQUEST_BYTES_MAX - 4 * StructureCalls.ENTRY_BYTES_MAX;
    /// The node holds the `take` of a busy consumer for about as long as any may be in flight. It cannot tell that a host has failed, so a
    /// longer wait would hand elements to consumers that are gone.
    private static final long HOLD_NANOS = 500_000;

    private final CallLink link;
    private final Codec<E> codec;
    private final Segments segments;
    private final QueueTail tail;
    private final QueueHead<E> head;
    private final Room room;
    /// A consumer that has found the queue empty only reads until that changes, so an outage leaves no waiting consumer in doubt.
    private volatile boolean wasEmpty;
    /// The same holds for a producer that has found it full.
    private volatile boolean wasFull;

    /// What has become of the elements that are not in the queue yet.
    enum Put { DONE, FULL, DECLINED }

    QueueCalls(CallLink link, Codec<E> codec, Segments segments, QueueTail tail, QueueHead<E> head, Room room) {
        this.link = link;
        this.codec = codec;
        this.segments = segments;
        this.tail = tail;
        this.head = head;
        this.room = room;
    }

    /// What has a node create a queue.
    static byte[] creationOf(QueueShape shape) {
        MemorySegment root = MemorySegment.ofArray(new long[QueueShape.ROOT_BYTES / Long.BYTES]);
        root.set(ValueLayout.JAVA_LONG, QueueShape.FORMAT_AT, QueueShape.FORMAT);
        shape.encode(root, 0);
        return Bytes.concat(new byte[] {StructureCalls.QUEUE}, root.toArray(ValueLayout.JAVA_BYTE));
    }

    private boolean isReady(int operations) {
        return (link.hasEngine() || !segments.shape.isAcknowledged()) && link.isReady(true, operations);
    }

    /// Puts some, all or none of the elements after the `published` ones.
    Put put(List<E> elements, AtomicInteger published) {
        int left = elements.size() - published.get();
        if (left == 0 || (!link.isComplete() && left > QueueSlot.RUN_MAX)) {
            return Put.DECLINED;
        }
        if (wasFull && look(CallLink.newRequest(false, 1).put(QueueProtocol.FRONT)) instanceof ByteBuffer front && isFull(front)) {
            return Put.FULL;
        }
        Put outcome = Put.DONE;
        while (outcome == Put.DONE && published.get() < elements.size()) {
            outcome = isReady(elements.size() - published.get()) ? putNext(elements, published) : Put.DECLINED;
        }
        return outcome;
    }

    /// Makes one call.
    private Put putNext(List<E> elements, AtomicInteger published) {
        List<byte[]> encoded = new ArrayList<>();
        int bytes = 0;
        for (int i = published.get(); i < elements.size() && encoded.size() < StructureCalls.BATCH_MAX && bytes < FULL_BYTES; i++) {
            byte[] element = ArrayCodec.view(codec, elements.get(i));
            if (element.length > (link.isComplete() ? QueueProtocol.ELEMENT_BYTES_MAX : StructureCalls.ENTRY_BYTES_MAX - bytes)) {
                // The one-sided engine checks the lengths of those that it puts together before it puts any.
                return Put.DECLINED;
            }
            encoded.add(element);
            bytes += element.length;
        }
        ByteBuffer request = link.newLongRequest(true, (link.isComplete() ? 3 : 2) + encoded.size() * Integer.BYTES + bytes);
        if (link.isComplete()) {
            request.put(QueueProtocol.PUT_ALL).putShort((short) encoded.size());
        } else {
            request.put(PUT).put((byte) encoded.size());
        }
        encoded.forEach(element -> StructureCalls.putBytes(request, element));
        long since = link.since();
        ByteBuffer results = call(request, true);
        int put = results == null ? 0 : link.isComplete() ? results.getShort() : results.get();
        published.addAndGet(put);
        if (results == null) {
            return Put.DECLINED;
        }
        Segments.Place behind = getPlace(results);
        if (put > 0) {
            tail.follow(behind, since);
        }
        link.recycle(request);
        return put == encoded.size() ? Put.DONE : isFull(results) ? Put.FULL : Put.DECLINED;
    }

    /// Takes the front of a full queue from the end of some results, if they have one.
    private boolean isFull(ByteBuffer results) {
        boolean isFull = results.hasRemaining();
        if (isFull) {
            room.noteFront(getPlace(results), results.getLong());
        }
        wasFull = isFull;
        return isFull;
    }

    /// The node keeps declining while the queue goes on at another node, or is too long to count.
    private @Nullable ByteBuffer orBackOff(@Nullable ByteBuffer results) {
        if (results == null) {
            link.backOff();
        }
        return results;
    }

    private @Nullable ByteBuffer call(ByteBuffer request, boolean isUpdate) {
        return orBackOff(link.call(request, isUpdate));
    }

    /// As [QueueHead#take], on either path.
    ///
    /// @param waitNanos how long the caller is going to wait for an element
    boolean take(int most, long waitNanos, List<Taken<E>> harvest) {
        boolean isLast;
        if (link.isComplete() && !segments.shape.isAcknowledged()) {
            isLast = isReady(1) ? takeAll(most, waitNanos, harvest) : head.take(most, harvest);
        } else if (most == 1 && (link.isForced() || !wasEmpty) && isReady(1)) {
            isLast = segments.shape.isAcknowledged() ? claim(harvest) : takeOne(harvest);
        } else {
            isLast = head.take(most, harvest);
        }
        if (wasEmpty != harvest.isEmpty()) {
            wasEmpty = harvest.isEmpty();
        }
        return isLast;
    }

    private boolean takeAll(int most, long waitNanos, List<Taken<E>> harvest) {
        long since = link.since();
        boolean probes = wasEmpty;
        ByteBuffer results = probes ? call(CallLink.newRequest(false, 1).put(QueueProtocol.PROBE), false) : null;
        if (!probes || (results != null && results.get(results.position()) != EMPTY)) {
            byte count = (byte) Math.min(most, QueueSlot.RUN_MAX);
            boolean holds = !probes && waitNanos > 0;
            ByteBuffer request = holds ? CallLink.newWait(Math.min(waitNanos, HOLD_NANOS), 2) : CallLink.newRequest(true, 2);
            request.put(QueueProtocol.TAKE_ALL).put(count);
            results = orBackOff(holds ? link.callToWait(request) : link.call(request, true));
        }
        if (results == null) {
            return head.take(most, harvest);
        }
        boolean isLast = results.get() != QueueProtocol.TAKEN;
        head.follow(getPlace(results), since, isLast);
        while (results.hasRemaining()) {
            harvest.add(decode(results, null));
        }
        link.recycle(results);
        return isLast;
    }

    private boolean takeOne(List<Taken<E>> harvest) {
        long since = link.since();
        ByteBuffer results = call(CallLink.newRequest(true, 1).put(TAKE), true);
        if (results == null) {
            return head.take(1, harvest);
        }
        byte outcome = results.get();
        boolean isLast = outcome == EMPTY || outcome == TAKEN_LAST;
        head.follow(getPlace(results), since, isLast);
        if (outcome == DAMAGED) {
            harvest.add(new Taken<>(null, new IllegalStateException("element block is damaged"), null));
        } else if (outcome != EMPTY) {
            harvest.add(decode(results, null));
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
        ByteBuffer results = call(CallLink.newRequest(true, 1 + Long.BYTES).put(CLAIM).putLong(tag), true);
        if (results == null || results.get() == EMPTY) {
            return head.take(1, harvest);
        }
        Segments.Place behind = getPlace(results);
        head.follow(behind, since, false);
        ByteBuffer element = results.duplicate();
        StructureCalls.skipBytes(results);
        harvest.add(decode(element, new ElementPlace(behind.segment(), behind.position() - 1,
                QueueSlot.hold(QueueSlot.CLAIMED, 1, tag), results.getInt(), results.getLong())));
        head.noteReleased(results.getLong());
        return false;
    }

    /// As [QueueScan#change]; `null` if the client has to do it.
    @Nullable Boolean change(ElementPlace place, long to) {
        ByteBuffer results = !isReady(1) ? null : call(CallLink.newRequest(true, 1 + PLACE_BYTES + 2 * Long.BYTES).put(CHANGE)
                .putLong(place.segment()).putInt(place.position()).putLong(place.hold()).putLong(to), true);
        return results == null ? null : results.get() != 0;
    }

    /// As [QueueScan#count]; negative if the client has to do it.
    long count() {
        ByteBuffer results = look(CallLink.newRequest(false, 1).put(QueueProtocol.COUNT));
        long count = results == null ? -1 : results.getInt();
        return count <= segments.shape.capacity() ? count : -1;
    }

    /// As [QueueScan#isEmpty]; `null` if the client has to do it.
    @Nullable Boolean isEmpty() {
        ByteBuffer results = first(false);
        return results == null ? null : results.get() == 0;
    }

    /// As [QueueScan#peek], which `declined` is.
    @Nullable E peek(Supplier<@Nullable E> declined) {
        ByteBuffer results = first(true);
        if (results == null) {
            return declined.get();
        }
        return results.get() == 0 ? null : decode(results, null).get();
    }

    private @Nullable ByteBuffer first(boolean withElement) {
        return look(CallLink.newRequest(false, 2).put(QueueProtocol.FIRST).put((byte) (withElement ? 1 : 0)));
    }

    private @Nullable ByteBuffer look(ByteBuffer request) {
        return link.isComplete() && link.isReady(false, 1) ? link.call(request, false) : null;
    }

    private Taken<E> decode(ByteBuffer from, @Nullable ElementPlace place) {
        int length = StructureCalls.skipBytes(from);
        try {
            return new Taken<>(ArrayCodec.decode(codec, StructureCalls.arrayOf(from), from.position() - length, length), null, place);
        } catch (RuntimeException e) {
            return new Taken<>(null, e, place);
        }
    }

    private static Segments.Place getPlace(ByteBuffer from) {
        return new Segments.Place(from.getLong(), from.getInt());
    }
}
