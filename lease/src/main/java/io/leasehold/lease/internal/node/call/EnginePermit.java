package io.leasehold.lease.internal.node.call;

import io.leasehold.lease.HeapKind;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.memory.EngineHeapLock;
import io.leasehold.lease.internal.node.memory.FreeRanges.Span;
import io.leasehold.lease.internal.node.memory.NodeHeap;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.lease.internal.resident.Resident;
import io.leasehold.lease.internal.resident.ResidentMemory;
import java.nio.ByteBuffer;
import java.util.List;

/// Permits one session to call the engine of one heap, and caches whether the access policy lets it write. Thread-safe.
final class EnginePermit implements EngineHeapLock.Guest {
    final NodeSession session;
    final NodeHeap heap;
    private final EngineHeapLock residence;
    private final ResidentMemory memory;
    private final Resident.Client client;
    private final EngineAuthoriser authoriser;
    private volatile boolean isAdmitted = true;
    private volatile boolean mayWrite;
    private volatile boolean wasReviewed;

    EnginePermit(NodeSession session, NodeHeap heap, EngineHeapLock residence, ResidentMemory memory, Resident.Client client,
            EngineAuthoriser authoriser) {
        this.session = session;
        this.heap = heap;
        this.residence = residence;
        this.memory = memory;
        this.client = client;
        this.authoriser = authoriser;
    }

    /// Returns false if the permit has ended, and the engine has not seen the request.
    boolean serve(ByteBuffer request, boolean isUpdate, GrowingBuffer response) {
        int requestAt = request.position();
        int responseAt = response.bytes().position();
        // The permit may end while the engine reads.
        if (isAdmitted && client.tryRead(request, response) && isAdmitted) {
            return true;
        }
        request.position(requestAt);
        response.bytes().position(responseAt);
        boolean isIdle;
        residence.enter(this);
        try {
            if (!isAdmitted) {
                return false;
            }
            client.serve(request, isUpdate && mayWrite, response);
            isIdle = client.isIdle();
        } finally {
            residence.leave();
        }
        if (isIdle) {
            authoriser.endSoonIfIdle(this);
        }
        return true;
    }

    /// Returns what `work` does, or false without running it if the permit has ended or may not write.
    boolean visit(NoInline.Step<ResidentMemory, RuntimeException> work) {
        residence.enter(this);
        try {
            if (!isAdmitted || !mayWrite) {
                return false;
            }
            if (wasReviewed) {
                wasReviewed = false;
            }
            return NoInline.test(work, memory);
        } finally {
            residence.leave();
        }
    }

    @Override
    public boolean isAdmitted() {
        return isAdmitted;
    }

    @Override
    public List<Span> supply(HeapKind kind, long minBytes, long preferredBytes) {
        return authoriser.heaps().extentsAtHand(session, heap, kind, minBytes, preferredBytes);
    }

    // The control thread calls the rest.

    void setMayWrite(boolean may) {
        mayWrite = may && !heap.users().isSealed();
    }

    /// Notes a review, and returns whether there was an earlier one since the last visit.
    boolean review() {
        boolean before = wasReviewed;
        wasReviewed = true;
        return before;
    }

    /// Returns whether it has ended now. The engine does nothing more for the session afterwards.
    boolean end(boolean onlyIfIdle) {
        boolean wasAdmitted = isAdmitted;
        residence.excluding(() -> {
            if (isAdmitted && (!onlyIfIdle || client.isIdle())) {
                isAdmitted = false;
                client.close();
            }
        });
        return wasAdmitted && !isAdmitted;
    }
}
