package io.leasehold.structures.internal.client.handle;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionHold;
import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.structures.Protection;
import io.leasehold.structures.internal.client.memory.HeapEvents;
import io.leasehold.structures.internal.client.memory.HeapMemory;
import io.leasehold.structures.internal.client.memory.LeaseTerms;
import io.leasehold.structures.internal.client.memory.LeasedMemory;
import io.leasehold.structures.internal.client.memory.SpreadMemory;
import io.leasehold.structures.internal.protocol.call.DeclineCodec;
import io.leasehold.structures.internal.retry.Pacing;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Creates the memories of a handle's attachments, for one structure and the session through which the program opened it. Thread-safe.
public final class AttachmentFactory {
    final Pacing pacing;
    private final Session session;
    private volatile RemoteHeap heap;
    private final Protection protection;
    private final LeaseTerms terms;
    /// All memories of the handle number their leases from this counter. A later attachment can thus tell whether one of its leases is
    /// older than an address that an earlier attachment has cached.
    private final AtomicLong grants = new AtomicLong();
    /// The root's node asks for sweeps in its responses to heartbeats, so an idle handle stays connected to that one node.
    private final AtomicReference<@Nullable SessionHold> atRoot = new AtomicReference<>();

    public AttachmentFactory(Session session, RemoteHeap heap, Protection protection, LeaseTerms terms, Pacing pacing) {
        this.pacing = pacing;
        this.session = session;
        this.heap = heap;
        this.protection = protection;
        this.terms = terms;
    }

    /// The name of the structure's heap, which in a cluster no other structure has had.
    public String heapName() {
        return heap.name();
    }

    RemoteHeap heap() {
        return heap;
    }

    /// Returns whether the structure has moved away from `tried`, and then makes all later memories where it is now.
    ///
    /// @param failure what has come of trying
    /// @throws NodeUnavailableException if the registrars cannot tell, or the new node is unreachable
    boolean follow(RemoteHeap tried, LeaseException failure) {
        if (!tried.equals(heap)) {
            return true;
        }
        long told = failure.getCause() instanceof Declined moved ? DeclineCodec.destinationOf(moved) : 0;
        RemoteHeap next = session.isOfCluster() ? session.successor(Duration.ZERO).followMove(tried.name(), told) : null;
        synchronized (this) {
            if (next != null && tried.equals(heap)) {
                heap = next;
            }
        }
        return next != null;
    }

    /// Returns a memory on the sessions that are open now.
    ///
    /// @throws NodeUnavailableException if the root's node is being reconnected, or has restarted
    HeapMemory attach(HeapEvents events) {
        Session now = session.successor(Duration.ZERO);
        holdAtRoot(heap.in(now).keepConnected().whileReachable());
        return attach(now, protection, events);
    }

    /// A sweep reads all of the structure, so leases on single blocks would only make it slow.
    HeapMemory attachForSweep() {
        return attach(session.successor(Duration.ZERO), Protection.STRUCTURE, HeapEvents.IGNORED);
    }

    /// Lets the session at the root's node go idle, until the next [#attach].
    void release() {
        holdAtRoot(null);
    }

    private void holdAtRoot(@Nullable SessionHold next) {
        SessionHold last = atRoot.getAndSet(next);
        if (last != null) {
            last.close();
        }
    }

    private HeapMemory attach(Session now, Protection wanted, HeapEvents events) {
        RemoteHeap root = heap.in(now);
        return now.isOfCluster() ? new SpreadMemory(now, root, wanted, terms, pacing, grants, events)
                : new LeasedMemory(now, root, wanted, terms, pacing, grants, events, null);
    }
}
