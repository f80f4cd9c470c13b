package io.leasehold.lease.internal.node;

import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.node.call.EngineAuthoriser;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.node.memory.Atomics;
import io.leasehold.lease.internal.node.memory.NodeHeap;
import io.leasehold.lease.internal.protocol.ControlMessage.Done;
import io.leasehold.lease.internal.protocol.ControlMessage.Forward;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.ControlMessage.Seal;
import io.leasehold.lease.internal.protocol.ControlMessage.Unseal;
import io.leasehold.lease.internal.protocol.RefusedException;
import io.leasehold.lease.internal.time.TimerQueue;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// Keeps the pieces of heaps read-only while clients copy them to other nodes. Only the control thread uses it.
///
/// A seal lapses unless its client extends it, and only an unbroken one lets that client replace the heap. A client that dies or pauses
/// in a move therefore loses no write.
final class Seals {
    private static final long TERM_NANOS = 3_000_000_000L;
    /// A device that fails so many swaps in a row ends the node, as it does for lease words.
    private static final int DOUBTS_MAX = 8;

    private final MemoryDesk desk;
    private final SessionTable sessions;
    private final EngineAuthoriser authoriser;
    private final Supplier<Atomics> atomics;
    private final TimerQueue<Runnable> timerQueue;
    private final LongSupplier clock;
    private final Map<NodeHeap, Held> held = new HashMap<>();

    private record Held(long seal, TimerQueue.Timer<Runnable> lapse) {
    }

    Seals(MemoryDesk desk, SessionTable sessions, EngineAuthoriser authoriser, Supplier<Atomics> atomics, TimerQueue<Runnable> timerQueue,
            LongSupplier clock) {
        this.desk = desk;
        this.sessions = sessions;
        this.authoriser = authoriser;
        this.atomics = atomics;
        this.timerQueue = timerQueue;
        this.clock = clock;
    }

    Reply seal(NodeSession session, Seal request) throws RefusedException {
        NodeHeap heap = desk.heap(session, request.heap());
        if (request.isNew()) {
            begin(heap, request.seal());
        }
        TimerQueue.Timer<Runnable> lapse = require(heap, request.seal()).lapse;
        timerQueue.cancel(lapse);
        timerQueue.set(lapse, clock.getAsLong() + TERM_NANOS);
        return new Done();
    }

    private void begin(NodeHeap heap, long seal) throws RefusedException {
        // A move needs no right to destroy, so it may seal only a partition, and never the root that a name resolves to.
        if (ReservedNames.ownerOf(heap.name()).isEmpty() || ReservedNames.idOf(heap.name()) == 0) {
            throw MemoryDesk.bad("heap '" + heap.name() + "' is no partition");
        }
        if (held.putIfAbsent(heap, new Held(seal, new TimerQueue.Timer<>(() -> end(heap)))) != null) {
            throw new RefusedException(Reason.CONFLICT, "another client is moving '" + heap.name() + "'");
        }
        heap.users().setSealed(true);
        authoriser.endAll(heap);
        List.copyOf(heap.spaces()).forEach(sessions::evictWriters);
    }

    private Held require(NodeHeap heap, long seal) throws RefusedException {
        Held found = held.get(heap);
        if (found == null || found.seal != seal) {
            throw new RefusedException(Reason.CONFLICT, "the seal on '" + heap.name() + "' has lapsed");
        }
        return found;
    }

    Reply unseal(NodeSession session, Unseal request) throws RefusedException {
        NodeHeap heap = desk.heap(session, request.heap());
        timerQueue.cancel(require(heap, request.seal()).lapse);
        end(heap);
        return new Done();
    }

    private void end(NodeHeap heap) {
        held.remove(heap);
        heap.users().setSealed(false);
        authoriser.endAll(heap);
    }

    Reply forward(NodeSession session, Forward request) throws RefusedException {
        NodeHeap heap = desk.heap(session, request.heap());
        TimerQueue.Timer<Runnable> lapse = require(heap, request.seal()).lapse;
        if (request.table() != 0) {
            Allocation table = desk.heap(session, request.table()).root();
            long offset = request.offset();
            if (offset < 0 || offset % Long.BYTES != 0 || offset > table.lengthBytes() - Long.BYTES) {
                throw MemoryDesk.bad("offset " + offset + " is no word of the root");
            }
            // No client may still read the old copy when another finds the new one.
            authoriser.endAll(heap);
            List.copyOf(heap.spaces()).forEach(sessions::evict);
            if (!swap(table.offset() + offset, request)) {
                throw new RefusedException(Reason.CONFLICT, "the table no longer leads to '" + heap.name() + "'");
            }
        }
        timerQueue.cancel(lapse);
        held.remove(heap);
        desk.destroy(heap);
        return new Done();
    }

    /// Nobody else changes the cell of a sealed heap. So if the cell has changed after a swap with an unknown outcome, that swap has taken
    /// effect.
    private boolean swap(long offset, Forward request) {
        for (int doubts = 0;; doubts++) {
            try {
                return atomics.get().compareAndSet(offset, request.expected(), request.word()) || doubts > 0;
            } catch (OutcomeUnknownException e) {
                if (doubts == DOUBTS_MAX) {
                    throw e;
                }
            }
        }
    }
}
