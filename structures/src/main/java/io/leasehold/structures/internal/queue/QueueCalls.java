package io.leasehold.structures.internal.queue;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.handle.CallLink;
import io.leasehold.structures.internal.handle.StructureCalls;
import io.leasehold.structures.internal.queue.layout.QueueSlot;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// Has the node put and take elements while an end of the queue is contended. One-sided operations there take turns, a round trip each,
/// whereas calls overlap. [QueueService] is the other end. Thread-safe.
///
/// ```
/// Put  = 1:u8 count:u8 element:bytes*     results = published:u8 place
/// Take = 2:u8                             results = outcome:u8 place element:bytes
/// place = segment:u64 position:u32
/// ```
final class QueueCalls<E> {
    static final byte PUT = 1;
    static final byte TAKE = 2;
    static final byte EMPTY = 0;
    static final byte TAKEN = 1;
    /// No element waited behind the one that was taken.
    static final byte TAKEN_LAST = 2;
    static final byte DAMAGED = 3;
    static final int PLACE_BYTES = Long.BYTES + Integer.BYTES;
    /// After so many calls without contention, an operation tries the one-sided path again.
    private static final int CALLS_AFTER_CONTENTION = 64;

    private final CallLink link;
    private final Codec<E> codec;
    private final QueueTail tail;
    private final QueueHead<E> head;
    private final AtomicInteger callsLeft = new AtomicInteger();
    /// Polling an empty queue one-sidedly changes nothing, so an outage leaves no waiting consumer in doubt.
    private volatile boolean wasEmpty;

    QueueCalls(CallLink link, Codec<E> codec, QueueTail tail, QueueHead<E> head) {
        this.link = link;
        this.codec = codec;
        this.tail = tail;
        this.head = head;
    }

    private boolean shouldCall(boolean isContended) {
        if (link.isForced() || isContended || link.isBusy()) {
            callsLeft.set(CALLS_AFTER_CONTENTION);
        }
        return callsLeft.get() > 0 && callsLeft.getAndDecrement() > 0 && link.isReady();
    }

    /// Puts some, all or none of the elements after the `published` ones, and returns whether all are in the queue.
    boolean put(List<E> elements, AtomicInteger published) {
        List<E> left = elements.subList(published.get(), elements.size());
        if (left.isEmpty() || left.size() > QueueSlot.RUN_MAX
                || left.stream().mapToLong(codec::encodedBytes).sum() > StructureCalls.ENTRY_BYTES_MAX || !shouldCall(tail.isContended())) {
            return false;
        }
        List<byte[]> encoded = left.stream().map(element -> StructureCalls.encode(codec, element)).toList();
        ByteBuffer operation = ByteBuffer.allocate(2 + encoded.stream().mapToInt(StructureCalls::sizeOf).sum());
        operation.put(PUT).put((byte) encoded.size());
        encoded.forEach(element -> StructureCalls.putBytes(operation, element));
        CallLink.Response response = link.call(operation.array(), true);
        if (response == null) {
            return false;
        }
        int count = response.results().get();
        if (count > 0) {
            tail.follow(getPlace(response.results()), response.since());
        }
        return published.addAndGet(count) == elements.size();
    }

    /// As [QueueHead#take], on either path.
    boolean take(int most, List<Taken<E>> harvest) {
        boolean calls = most == 1 && (link.isForced() || !wasEmpty) && shouldCall(head.isContended());
        CallLink.Response response = calls ? link.call(new byte[] {TAKE}, true) : null;
        boolean isLast = response == null ? head.take(most, harvest) : harvest(response, harvest);
        wasEmpty = harvest.isEmpty();
        return isLast;
    }

    private boolean harvest(CallLink.Response response, List<Taken<E>> harvest) {
        byte outcome = response.results().get();
        boolean isLast = outcome == EMPTY || outcome == TAKEN_LAST;
        head.follow(getPlace(response.results()), response.since(), isLast);
        if (outcome == DAMAGED) {
            harvest.add(new Taken<>(null, new IllegalStateException("element block is damaged"), null));
        } else if (outcome != EMPTY) {
            try {
                harvest.add(new Taken<>(codec.decode(MemorySegment.ofArray(StructureCalls.getBytes(response.results()))), null, null));
            } catch (RuntimeException e) {
                harvest.add(new Taken<>(null, e, null));
            }
        }
        return isLast;
    }

    static ByteBuffer putPlace(ByteBuffer into, Segments.Place place) {
        return into.putLong(place.segment()).putInt(place.position());
    }

    private static Segments.Place getPlace(ByteBuffer from) {
        return new Segments.Place(from.getLong(), from.getInt());
    }
}
