package io.leasehold.structures.internal.client.queue;

import com.google.common.base.Preconditions;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Codec;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.client.handle.Engine;
import io.leasehold.structures.internal.client.handle.RootCalls;
import io.leasehold.structures.internal.client.memory.LeasedMemory;
import io.leasehold.structures.internal.format.queue.ElementPlace;
import io.leasehold.structures.internal.format.queue.QueueRoot;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.format.queue.RunBlocks;
import io.leasehold.structures.internal.memory.FormatUpgrade;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.Sweeper;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.lang.foreign.MemorySegment;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/// Runs the operations of a queue on one memory. Thread-safe.
public final class QueueEngine<E> implements Engine<QueueEngine<E>> {
    private final Segments segments;
    private final RunBlocks<E> blocks;
    private final FormatUpgrade upgrade;
    private final TimeLimit timeout;
    private final Room room;
    private final QueueTail tail;
    private final QueueHead<E> head;
    private final QueueScan<E> scan;
    private final CallLink link;
    private final QueueCalls<E> calls;

    private QueueEngine(Segments segments, RunBlocks<E> blocks, FormatUpgrade upgrade, CallLink link, TimeLimit timeout) {
        this.link = link;
        this.segments = segments;
        this.blocks = blocks;
        this.upgrade = upgrade;
        this.timeout = timeout;
        room = new Room(segments);
        tail = new QueueTail(segments, room, timeout);
        head = new QueueHead<>(segments, blocks, timeout);
        scan = new QueueScan<>(segments, blocks, timeout);
        calls = new QueueCalls<>(link, blocks.codec(), segments, tail, head, room);
    }

    /// Opens the queue in `memory`, and creates it if there is none.
    ///
    /// @param wanted what a queue that exists must have, or gets
    public static <E> QueueEngine<E> open(Memory memory, String name, Codec<E> codec, QueueOptions options, AccessPath path,
            QueueShape.Wanted wanted) {
        TimeLimit timeout = QueueRoot.limitOf(options);
        QueueShape asked = QueueShape.of(options, codec);
        MemorySegment root = RootCalls.of(CallLink.homeOf(memory), path).open(() -> QueueCalls.creationOf(asked));
        QueueShape shape = root != null ? QueueShape.decode(name, root) : QueueRoot.open(memory, name, asked, timeout);
        shape.requireCodec(name, codec.name());
        shape = configured(memory, name, shape, wanted, timeout);
        CallLink link = new CallLink(CallLink.homeOf(memory), path, StructureCalls.describe(StructureCalls.QUEUE, codec), timeout);
        return new QueueEngine<>(new Segments(memory, shape), new RunBlocks<>(codec, shape.codecId()),
                new FormatUpgrade(QueueShape.FORMAT, QueueShape.UPGRADED_FORMAT, timeout), link, timeout);
    }

    private static QueueShape configured(Memory memory, String name, QueueShape found, QueueShape.Wanted wanted, TimeLimit timeout) {
        if (wanted.applyTo(name, found).equals(found)) {
            return found;
        }
        try {
            memory.requireWritable();
            // The engine of an earlier release would go on with the capacity that it has read.
            ResidentCaller caller = CallLink.homeOf(memory) instanceof LeasedMemory home ? home.caller() : null;
            Preconditions.checkArgument(caller == null || caller.isCurrent(), "queue '%s' was created with capacity %s and visibility %s,"
                    + " which cannot change while its node is of 0.3.0 or earlier", name, found.capacity(),
                    Duration.ofNanos(found.visibilityNanos()));
            return QueueRoot.change(memory, name, wanted, timeout);
        } catch (AccessDeniedException _) {
            // A reader takes the queue as it is.
            return found;
        }
    }

    /// Sets what is stated, unless the principal may only read the queue.
    void configure(String name, QueueShape.Wanted wanted) {
        segments.shape = configured(segments.memory, name, readShape(), wanted, timeout);
    }

    private QueueShape readShape() {
        MemorySegment root = link.root().read();
        return root != null ? QueueShape.decode("", root) : QueueRoot.open(segments.memory, "", segments.shape, timeout);
    }

    /// The capacity, as of a second ago at most.
    int capacity() {
        segments.followSettings(this::readShape);
        return segments.shape.capacity();
    }

    @Override
    public QueueEngine<E> on(Memory memory) {
        QueueEngine<E> next = new QueueEngine<>(new Segments(memory, segments), blocks, upgrade, link.on(CallLink.homeOf(memory)), timeout);
        next.tail.continueFrom(tail);
        next.head.continueFrom(head);
        return next;
    }

    @Override
    public Sweeper sweeper() {
        return new QueueSweeper(segments, timeout);
    }

    @Override
    public void close() {
        link.close();
    }

    public Memory memory() {
        return segments.memory;
    }

    public QueueShape shape() {
        return segments.shape;
    }

    public QueueScan<E> scan() {
        return scan;
    }

    /// See [Segments#nextTag()].
    public long nextTag() {
        return segments.nextTag();
    }

    /// Puts elements in order until the queue is full.
    ///
    /// @param published how many of the first are in the queue; it is updated also if the call throws
    /// @return whether all are
    public boolean put(List<E> elements, AtomicInteger published) {
        segments.memory.requireWritable();
        QueueCalls.Put called = calls.put(elements, published);
        if (called != QueueCalls.Put.DECLINED) {
            return called == QueueCalls.Put.DONE;
        }
        segments.followSettings(this::readShape);
        Outgoing<E> outgoing = new Outgoing<>(segments.memory, blocks, upgrade, elements.subList(published.get(), elements.size()));
        boolean mayBePut = true;
        try {
            tail.put(outgoing);
            mayBePut = false;
        } catch (LeaseException e) {
            mayBePut = e.effect() == LeaseException.Effect.UNKNOWN;
            throw e;
        } finally {
            published.addAndGet(outgoing.published());
            if (!mayBePut) {
                outgoing.abandon();
            }
        }
        return outgoing.left() == 0;
    }

    /// See [QueueHead#take].
    public boolean take(int most, List<Taken<E>> harvest) {
        return take(most, 0, harvest);
    }

    /// @param waitNanos how long the caller is going to wait for an element, of which the node may spend a part
    boolean take(int most, long waitNanos, List<Taken<E>> harvest) {
        if (segments.shape.isAcknowledged()) {
            segments.followSettings(this::readShape);
        }
        return calls.take(most, waitNanos, harvest);
    }

    long count() {
        long count = calls.count();
        return count >= 0 ? count : scan.count();
    }

    boolean isEmpty() {
        Boolean isEmpty = calls.isEmpty();
        return isEmpty != null ? isEmpty : scan.isEmpty();
    }

    @Nullable E peek() {
        return calls.peek(scan::peek);
    }

    /// See [QueueScan#change].
    boolean change(ElementPlace place, long to) {
        Boolean isMade = calls.change(place, to);
        return isMade != null ? isMade : scan.change(place, to);
    }

    /// See [QueueHead#vacancy()].
    Map<Long, Long> vacancy() {
        return head.vacancy();
    }

    /// See [Room#front()].
    Map<Long, Long> front() {
        return room.front();
    }
}
