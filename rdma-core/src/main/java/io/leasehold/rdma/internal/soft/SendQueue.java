package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.WorkCompletion;
import io.leasehold.rdma.WorkCompletionOpcode;
import io.leasehold.rdma.WorkCompletionStatus;
import java.lang.invoke.ConstantBootstraps;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import org.jspecify.annotations.Nullable;

/// The send queue of a queue pair: a ring of requests with four counters that only grow. Guarded by the queue pair's send lock,
/// except [#reclaim], which whoever polls calls.
///
/// ```
///  reclaimed <= done <= started <= tail <= reclaimed + capacity
///            |       |          |
///            |       |          +-- posted, not yet begun
///            |       +-- on the way to the peer
///            +-- completed, place not yet given back by a poll
/// ```
public final class SendQueue {
    private static final VarHandle RECLAIMED =
            ConstantBootstraps.fieldVarHandle(MethodHandles.lookup(), "reclaimed", VarHandle.class, SendQueue.class, long.class);

    private final WorkQueues owner;
    private final SoftCompletionQueue completions;
    private final WorkRequests requests;
    private final int capacity;
    private final int mask;
    private volatile long reclaimed;
    private long done;
    private long started;
    private long tail;
    // What the next completion goes to instead of the completion queue, while `hands`.
    private @Nullable WorkCompletion taker;
    private boolean hands;
    private boolean handed;

    SendQueue(WorkQueues owner, SoftCompletionQueue completions, int capacity, int maxInlineBytes) {
        this.owner = owner;
        this.completions = completions;
        this.capacity = capacity;
        int size = capacity == 1 ? 1 : Integer.highestOneBit(capacity - 1) << 1;
        mask = size - 1;
        requests = new WorkRequests(size, maxInlineBytes);
    }

    WorkRequests requests() {
        return requests;
    }

    int slot(long place) {
        return (int) place & mask;
    }

    /// The first place that is not completed.
    long done() {
        return done;
    }

    /// The first place that is not begun.
    long started() {
        return started;
    }

    /// The first place that is free.
    public long tail() {
        return tail;
    }

    boolean hasRoomFor(int count) {
        return tail + count - reclaimed <= capacity;
    }

    /// Takes the requests of a batch; there is room for them.
    public void append(WorkRequests batch, int count) {
        int slot = slot(tail);
        int first = Math.min(count, mask + 1 - slot);
        requests.copyFrom(batch, 0, slot, first);
        requests.copyFrom(batch, first, 0, count - first);
        tail += count;
    }

    /// So many requests from [#started] on have begun.
    void start(int count) {
        started += count;
    }

    /// What was begun from `place` on has to begin again.
    void rewind(long place) {
        started = place;
    }

    /// The request at [#done] was carried out, or has failed.
    void finish(WorkCompletionStatus status) {
        if (done == tail) {
            throw new IllegalStateException("an answer for which there is no request");
        }
        int slot = slot(done);
        if (status != WorkCompletionStatus.SUCCESS || !requests.has(slot, WorkRequests.UNSIGNALLED)) {
            WorkCompletionOpcode opcode = requests.completesAs(slot);
            boolean answered = opcode == WorkCompletionOpcode.RDMA_READ || opcode == WorkCompletionOpcode.COMP_SWAP
                    || opcode == WorkCompletionOpcode.FETCH_ADD;
            complete(requests.get(slot, WorkRequests.ID), status, opcode, answered ? requests.length(slot) : 0);
        }
        if (requests.opcode(slot) == WorkRequests.BIND) {
            requests.forget(slot);
        }
        done++;
        if (started < done) {
            started = done;
        }
    }

    private void complete(long id, WorkCompletionStatus status, WorkCompletionOpcode opcode, int byteLength) {
        WorkCompletion direct = taker;
        if (hands && direct != null && completions.mayBePassed()) {
            hands = false;
            handed = true;
            direct.set(id, status, opcode, owner.number(), byteLength);
            reclaim(done + 1);
        } else {
            completions.add(owner, done, id, status, opcode, byteLength, 0, 0);
        }
    }

    /// Hands the next completion to `into`, whose owner polls `queue`, until [#endHanding]: who takes an answer in mostly waits for it.
    void beginHanding(SoftCompletionQueue queue, @Nullable WorkCompletion into) {
        hands = queue == completions && into != null;
        // Mostly it is there already, and to store a reference can cost a barrier.
        if (hands && taker != into) {
            taker = into;
        }
        handed = false;
    }

    /// Has completions go to the completion queue again.
    ///
    /// @return whether one was handed over
    boolean endHanding() {
        hands = false;
        return handed;
    }

    /// Fails what is left: what may have been carried out as in doubt, the rest as flushed.
    ///
    /// @param inDoubt the first place that was certainly not carried out
    void flush(long inDoubt) {
        while (done < tail) {
            finish(done < inDoubt ? WorkCompletionStatus.RETRY_EXC_ERR : WorkCompletionStatus.WR_FLUSH_ERR);
        }
    }

    /// Forgets everything without completions.
    void drop() {
        for (; done < tail; done++) {
            int slot = slot(done);
            if (requests.opcode(slot) == WorkRequests.BIND) {
                requests.forget(slot);
            }
        }
        started = done;
        completions.reclaim(owner, false, tail);
    }

    /// Gives back the places before `place`. Called under the lock of the completion queue, or while that is empty; an old completion
    /// that is polled after a reset changes nothing.
    void reclaim(long place) {
        if (place > reclaimed) {
            RECLAIMED.setRelease(this, place);
        }
    }
}
