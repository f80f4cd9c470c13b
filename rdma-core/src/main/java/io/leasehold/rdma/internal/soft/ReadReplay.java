package io.leasehold.rdma.internal.soft;

import static io.leasehold.rdma.WorkCompletionStatus.SUCCESS;

import io.leasehold.rdma.WorkCompletionStatus;
import java.util.concurrent.Future;
import java.util.function.IntFunction;

/// Loses responses to READs on the hostile local link, and retransmits as a reliable connection does.
///
/// While a response is missing, the requests from [SendQueue#done] to [SendQueue#started] have been executed but not completed. After
/// a timeout the responder executes the READs among them again, with the keys and bytes of that moment. It never repeats a WRITE or
/// an atomic. The requester's send lock guards this class.
final class ReadReplay {
    private final WorkQueues own;
    private final SendQueue queue;
    private final Mischief mischief;
    private final IntFunction<WorkCompletionStatus> execute;
    private boolean timedOut;

    /// Creates the replay for the requester `own`; `execute` executes the request in a slot of its send queue at the responder.
    ReadReplay(WorkQueues own, Mischief mischief, IntFunction<WorkCompletionStatus> execute) {
        this.own = own;
        this.mischief = mischief;
        this.execute = execute;
        queue = own.sends();
    }

    private boolean isResponseMissing() {
        return queue.done() != queue.started();
    }

    /// Whether the next request must wait for the retransmission.
    boolean blocks(int slot) {
        return isResponseMissing() && !queue.requests().mayOvertakeRead(slot);
    }

    /// Decides whether the completion of the request that has just been executed waits for a retransmission.
    boolean defers(WorkCompletionStatus status) {
        if (status != SUCCESS) {
            // A failed responder replays nothing. The response arrives late instead, so that a delay never breaks an earlier request.
            while (isResponseMissing()) {
                queue.finish(SUCCESS);
            }
            return false;
        }
        if (isResponseMissing()) {
            return true;
        }
        if (!isRead(queue.started()) || !mischief.delays()) {
            return false;
        }
        Future<?> _ = own.device().timer().after(mischief.delayNanos(), this::onTimeout);
        return true;
    }

    private void onTimeout() {
        own.sendLock().lock();
        try {
            timedOut = true;
        } finally {
            own.sendLock().unlock();
        }
        own.resume();
    }

    /// Retransmits and completes the deferred requests, if the timeout has passed.
    ///
    /// @return `false` if a READ failed; the queue pair is then in the error state, and its send queue is flushed
    boolean retransmitIfDue() {
        if (!timedOut) {
            return true;
        }
        timedOut = false;
        while (isResponseMissing()) {
            WorkCompletionStatus status = isRead(queue.done()) ? execute.apply(queue.slot(queue.done())) : SUCCESS;
            queue.finish(status);
            if (status != SUCCESS) {
                own.markError();
                queue.flush(endOfChanges());
                return false;
            }
        }
        return true;
    }

    /// The place after the last deferred request that has changed memory.
    private long endOfChanges() {
        long end = queue.started();
        while (end > queue.done() && isRead(end - 1)) {
            end--;
        }
        return end;
    }

    private boolean isRead(long place) {
        return queue.requests().opcode(queue.slot(place)) == WorkRequests.READ;
    }
}
