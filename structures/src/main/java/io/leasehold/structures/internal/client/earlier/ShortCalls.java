package io.leasehold.structures.internal.client.earlier;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.client.queue.called.CalledQueue;
import io.leasehold.structures.internal.client.queue.onesided.OneSidedQueue;
import io.leasehold.structures.internal.client.queue.onesided.Segments;
import io.leasehold.structures.internal.client.queue.path.QueuePage;
import io.leasehold.structures.internal.client.queue.path.QueuePath;
import io.leasehold.structures.internal.client.queue.path.QueueState;
import io.leasehold.structures.internal.client.queue.path.Taken;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.QueueSlot;
import io.leasehold.structures.internal.format.queue.SegmentLayout;
import io.leasehold.structures.internal.protocol.call.QueueProtocol;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.value.ArrayCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Has the node put a few short elements, and take or claim one, as a node of 0.4.0 can. It does all else one-sidedly. One-sided operations
/// on an end of the queue take turns, a round trip each, whereas calls overlap. Thread-safe.
public final class ShortCalls<E> implements QueuePath<E> {
    private final CallLink link;
    private final QueueState state;
    private final Codec<E> codec;
    private final OneSidedQueue<E> verbs;
    /// A node of 0.2.0 knows no claims.
    private final boolean isKnownToNode;
    /// A consumer that has found the queue empty only reads until that changes, so an outage leaves no waiting consumer in doubt.
    private volatile boolean wasEmpty;

    public ShortCalls(CallLink link, QueueState state, Codec<E> codec, OneSidedQueue<E> verbs) {
        this.link = link;
        this.state = state;
        this.codec = codec;
        this.verbs = verbs;
        isKnownToNode = Objects.requireNonNull(link.node()).managesStructures() || !state.shape().isAcknowledged();
    }

    private boolean isReady(int operations) {
        return isKnownToNode && link.isReady(true, operations);
    }

    @Override
    public boolean put(List<E> elements, AtomicInteger published) {
        int left = elements.size() - published.get();
        if (left > 0 && left <= QueueSlot.RUN_MAX && isReady(left)) {
            published.addAndGet(tryPut(elements.subList(published.get(), elements.size())));
        }
        return published.get() == elements.size() || verbs.put(elements, published);
    }

    /// Returns how many of the first the node has put.
    private int tryPut(List<E> elements) {
        List<byte[]> encoded = new ArrayList<>();
        int bytes = 0;
        for (E element : elements) {
            encoded.add(ArrayCodec.view(codec, element));
            bytes += encoded.getLast().length;
            if (bytes > StructureCalls.ENTRY_BYTES_MAX) {
                return 0;
            }
        }
        ByteBuffer request = CallLink.newRequest(true, 2 + encoded.size() * Integer.BYTES + bytes).put(QueueProtocol.PUT)
                .put((byte) encoded.size());
        encoded.forEach(element -> StructureCalls.putBytes(request, element));
        long since = link.since();
        ByteBuffer results = call(request);
        int put = results == null ? 0 : results.get();
        if (results != null && put > 0) {
            verbs.tail().follow(getPlace(results), since);
        }
        return put;
    }

    /// The node keeps declining while the queue is full or goes on at another node.
    private @Nullable ByteBuffer call(ByteBuffer request) {
        ByteBuffer results = link.call(request, true);
        if (results == null) {
            link.backOff();
        }
        return results;
    }

    @Override
    public boolean take(int most, long waitNanos, List<Taken<E>> harvest) {
        boolean calls = most == 1 && (link.isForced() || !wasEmpty) && isReady(1);
        boolean isLast = !calls ? verbs.take(most, 0, harvest) : state.shape().isAcknowledged() ? claim(harvest) : takeOne(harvest);
        if (wasEmpty != harvest.isEmpty()) {
            wasEmpty = harvest.isEmpty();
        }
        return isLast;
    }

    private boolean takeOne(List<Taken<E>> harvest) {
        long since = link.since();
        ByteBuffer results = call(CallLink.newRequest(true, 1).put(QueueProtocol.TAKE));
        if (results == null) {
            return verbs.take(1, 0, harvest);
        }
        byte outcome = results.get();
        boolean isLast = outcome == QueueProtocol.EMPTY || outcome == QueueProtocol.TAKEN_LAST;
        Segments.Place behind = getPlace(results);
        verbs.head().follow(behind, since, isLast);
        if (outcome == QueueProtocol.DAMAGED) {
            harvest.add(Taken.failed(new IllegalStateException("element block is damaged"), null));
        } else if (outcome != QueueProtocol.EMPTY) {
            long rank = new SegmentLayout(state.shape().slots()).number(behind.segment(), behind.position()) - 1;
            harvest.add(CalledQueue.decode(codec, results, null, Taken.Origin.at(rank)));
        }
        return isLast;
    }

    /// Only an observer can tell that a claim has lapsed, so the client itself looks for elements that have come back.
    private boolean claim(List<Taken<E>> harvest) {
        verbs.head().takeDue(harvest);
        if (!harvest.isEmpty()) {
            return false;
        }
        long since = link.since();
        long tag = state.nextTag();
        ByteBuffer results = call(CallLink.newRequest(true, 1 + Long.BYTES).put(QueueProtocol.CLAIM).putLong(tag));
        if (results == null || results.get() == QueueProtocol.EMPTY) {
            return verbs.take(1, 0, harvest);
        }
        Segments.Place behind = getPlace(results);
        verbs.head().follow(behind, since, false);
        ByteBuffer element = results.duplicate();
        StructureCalls.skipBytes(results);
        harvest.add(CalledQueue.decode(codec, element, new ElementPlace(behind.segment(), behind.position() - 1,
                QueueSlot.hold(QueueSlot.CLAIMED, 1, tag), results.getInt(), results.getLong())));
        verbs.head().noteReleased(results.getLong());
        return false;
    }

    private static Segments.Place getPlace(ByteBuffer from) {
        return new Segments.Place(from.getLong(), from.getInt());
    }

    @Override
    public boolean change(ElementPlace place, long to) {
        ByteBuffer results = !isReady(1) ? null : call(CallLink.newRequest(true, 1 + QueueProtocol.PLACE_BYTES + 2 * Long.BYTES)
                .put(QueueProtocol.CHANGE).putLong(place.segment()).putInt(place.position()).putLong(place.hold()).putLong(to));
        if (results == null) {
            return verbs.change(place, to);
        }
        return verbs.head().noteChange(to, results.get() != 0);
    }

    @Override
    public void acknowledge(List<ElementPlace> places) {
        verbs.acknowledge(places);
    }

    @Override
    public QueuePage<E> page(long segment, int position, boolean withClaimed) {
        return verbs.page(segment, position, withClaimed);
    }

    @Override
    public boolean remove(ElementPlace place) {
        return verbs.remove(place);
    }

    @Override
    public long count() {
        return verbs.count();
    }

    @Override
    public boolean isEmpty() {
        return verbs.isEmpty();
    }

    @Override
    public @Nullable E peek() {
        return verbs.peek();
    }

    @Override
    public Map<Long, Long> vacancy() {
        return verbs.vacancy();
    }

    @Override
    public Map<Long, Long> front() {
        return verbs.front();
    }
}
