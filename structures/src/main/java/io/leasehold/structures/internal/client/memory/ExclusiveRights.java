package io.leasehold.structures.internal.client.memory;

import com.google.common.collect.MapMaker;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.HeapWriter;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.OutOfBoundsException;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.memory.Exclusive;
import io.leasehold.structures.internal.memory.StaleAccess;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;

/// Acquires exclusive rights for the threads that share a handle of a structure. Thread-safe.
///
/// Of those that want the same range one asks the node, and the others wait here. The node grants a request that waits also when its
/// client has stopped meanwhile, so other clients would sit out a term for each of them.
final class ExclusiveRights {
    private final Session session;
    private final RemoteHeap heap;
    private final AdaptiveTerms terms;
    private final Pacing pacing;
    private final HeapWriter writer;
    /// Whether a right has ended under its holder since one was last asked for.
    private final AtomicBoolean hasLost = new AtomicBoolean();
    /// By where a range begins, for as long as a thread has or wants it.
    private final ConcurrentMap<Long, Semaphore> turns = new MapMaker().weakValues().makeMap();

    ExclusiveRights(Session session, HeapWriter writer, AdaptiveTerms terms, Pacing pacing) {
        this.writer = writer;
        this.session = session;
        heap = writer.heap();
        this.terms = terms;
        this.pacing = pacing;
    }

    /// See `Memory.exclusive`.
    Exclusive acquire(long address, long lengthBytes, Duration patience) {
        RemoteAddress start = LeasedMemory.unpack(address);
        RetryDeadline deadline = TimeLimit.fixed(patience).start(pacing, "acquire");
        Semaphore turn = turns.computeIfAbsent(address, _ -> new Semaphore(1, true));
        if (!Uninterruptibles.tryAcquireUninterruptibly(turn, patience)) {
            throw LeaseConflictException.of("other threads of this client held the exclusive right to " + start
                    + ", or waited for it, for all of " + patience.toMillis() + " ms: try again", null);
        }
        try {
            LeaseRequest request = new LeaseRequest(start, lengthBytes, Set.of(AccessRight.READ, AccessRight.WRITE), LeaseMode.EXCLUSIVE,
                    terms.get().exclusiveTerm(), terms.get().exclusiveLife(), deadline.remaining(), true);
            boolean isRetry = hasLost.getAndSet(false);
            return new LeasedExclusive(heap.acquireUntimed(List.of(request)).getFirst(), session.batch(), address, turn,
                    () -> noteLoss(isRetry));
        } catch (OutOfBoundsException e) {
            turn.release();
            throw new StaleAccess("the node has taken the range's chunk back", e);
        } catch (RuntimeException | Error e) {
            turn.release();
            throw e;
        }
    }

    /// One pause ends all rights that are held at the time, and a split holds three. Only the loss of a right that was asked for
    /// afterwards shows that the term is too short. A longer one would make others wait longer for this client if it dies.
    private void noteLoss(boolean wasRetry) {
        hasLost.set(true);
        // The holder may have written a block that it could not link.
        writer.noteLeak();
        if (wasRetry) {
            terms.noteTooShort();
        }
    }
}
