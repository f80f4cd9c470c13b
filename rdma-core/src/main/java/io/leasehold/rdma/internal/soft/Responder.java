package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.AsyncEvent;
import io.leasehold.rdma.WorkCompletionOpcode;
import io.leasehold.rdma.WorkCompletionStatus;
import java.lang.foreign.MemorySegment;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// The responder half of a queue pair: carries out what the peer asks, after every check that hardware makes.
///
/// One request at a time, by whichever thread brings it: the peer's posting thread on the local link, the reader on the others;
/// that thread has entered the queue pair's [Gate], and calls [#rest] before it leaves it. Each method answers with the status that
/// the *requester* gets. After any other than [WorkCompletionStatus#SUCCESS] and [#NOT_READY] the queue pair is in ERR, marked but
/// not flushed.
final class Responder {
    /// No receive is posted: nothing has happened, try again when there is one.
    static final WorkCompletionStatus NOT_READY = WorkCompletionStatus.RNR_RETRY_EXC_ERR;

    private final WorkQueues queues;
    private final KeyHold hold;
    private final Mischief mischief;
    private long previous;

    private long place = -1;
    private int room;

    Responder(WorkQueues queues, KeyTable keys, Mischief mischief) {
        this.queues = queues;
        hold = new KeyHold(keys);
        this.mischief = mischief;
    }

    Mischief mischief() {
        return mischief;
    }

    /// What the word held that the last atomic changed.
    long previous() {
        return previous;
    }

    /// Copies `length` bytes at `address` to `destination` in the space `to`.
    WorkCompletionStatus read(long address, int key, int length, MemorySegment to, long destination) {
        if (length == 0) {
            // The specification has zero-length requests pass without a look at the key.
            return WorkCompletionStatus.SUCCESS;
        }
        KeyEntry entry = enter(address, key, length, AccessFlag.REMOTE_READ);
        if (entry == null || !mischief.read(entry.space(), address, to, destination, length)) {
            return refuseAccess("READ", address, key, length);
        }
        return WorkCompletionStatus.SUCCESS;
    }

    /// Has the accesses by `key` that follow find it open; whether it can be, they find out.
    void open(int key) {
        hold.enter(key);
    }

    /// Has what [#read] is about to copy come from memory, if it may be read: who does so for several first waits for all together.
    ///
    /// @return a number without meaning, which the caller has to use, lest the compiler leave out what nobody needs
    long touch(long address, int key, int length) {
        KeyEntry entry = length > 0 ? enter(address, key, length, AccessFlag.REMOTE_READ) : null;
        return entry == null ? 0 : NativeMemory.touch(entry.space(), address) ^ NativeMemory.touch(entry.space(), address + length - 1);
    }

    /// Copies `length` bytes from `source` in the space `from` to `address`.
    WorkCompletionStatus write(MemorySegment from, long source, long address, int key, int length) {
        if (length == 0) {
            return WorkCompletionStatus.SUCCESS;
        }
        KeyEntry entry = enter(address, key, length, AccessFlag.REMOTE_WRITE);
        if (entry == null || !mischief.write(from, source, entry.space(), address, length)) {
            return refuseAccess("WRITE", address, key, length);
        }
        return WorkCompletionStatus.SUCCESS;
    }

    /// As [#write], but the hostile fabric may delay a packet. The key can be revoked meanwhile, which leaves the earlier packets written.
    WorkCompletionStatus writePackets(MemorySegment from, long source, long address, int key, int length) {
        int first = mischief.bytesBeforeDelay(length);
        // A device checks the whole range at the first packet.
        if (first == length || enter(address, key, length, AccessFlag.REMOTE_WRITE) == null) {
            return write(from, source, address, key, length);
        }
        WorkCompletionStatus status = write(from, source, address, key, first);
        if (status != WorkCompletionStatus.SUCCESS) {
            return status;
        }
        hold.leave();
        LockSupport.parkNanos(mischief.delayNanos());
        return write(from, source + first, address + first, key, length - first);
    }

    /// Compares and swaps; see [#previous].
    WorkCompletionStatus compareAndSwap(long address, int key, long expected, long desired) {
        return atomic(address, key, true, expected, desired);
    }

    /// Fetches and adds; see [#previous].
    WorkCompletionStatus fetchAndAdd(long address, int key, long addend) {
        return atomic(address, key, false, addend, 0);
    }

    private WorkCompletionStatus atomic(long address, int key, boolean compare, long operand, long desired) {
        if ((address & Long.BYTES - 1) != 0) {
            return refuse(WorkCompletionStatus.REM_INV_REQ_ERR, AsyncEvent.Type.QP_REQ_ERR,
                    "an atomic at 0x" + Long.toHexString(address) + ", which is not a multiple of 8");
        }
        KeyEntry entry = enter(address, key, Long.BYTES, AccessFlag.REMOTE_ATOMIC);
        if (entry == null) {
            return refuseAccess("atomic", address, key, Long.BYTES);
        }
        try {
            previous = compare ? NativeMemory.compareAndSwap(entry.space(), address, operand, desired)
                    : NativeMemory.fetchAndAdd(entry.space(), address, operand);
            return WorkCompletionStatus.SUCCESS;
        } catch (IllegalStateException e) {
            NativeMemory.wasStopped();
            return refuseAccess("atomic", address, key, Long.BYTES);
        }
    }

    /// The entry that the key opens, if it allows this access.
    private @Nullable KeyEntry enter(long address, int key, int length, AccessFlag right) {
        KeyEntry entry = hold.enter(key);
        return entry != null && entry.allowsRemote(queues, address, length, right) ? entry : null;
    }

    /// Ends a pass over requests: must follow, or a key that one of them used can never be revoked.
    void rest() {
        hold.leave();
    }

    /// Takes the next receive for a message of `length` bytes; [#deliver] and [#received] follow.
    ///
    /// @param carriesData whether the message goes into the receive's buffer, not merely consumes it
    WorkCompletionStatus beginReceive(int length, boolean carriesData) {
        place = queues.receives().take();
        if (place < 0) {
            return NOT_READY;
        }
        room = queues.receives().length(place);
        if (carriesData && length > room) {
            abandonReceive(WorkCompletionStatus.LOC_LEN_ERR);
            return refuse(WorkCompletionStatus.REM_INV_REQ_ERR, AsyncEvent.Type.QP_REQ_ERR,
                    "a message of " + length + " bytes for a receive of " + room);
        }
        return WorkCompletionStatus.SUCCESS;
    }

    /// Copies a piece of the message, at `source` in the space `from`, into the receive.
    WorkCompletionStatus deliver(MemorySegment from, long source, int offset, int length) {
        if (length == 0) {
            return WorkCompletionStatus.SUCCESS;
        }
        ReceiveQueue receives = queues.receives();
        long address = receives.address(place) + offset;
        KeyEntry entry = queues.enterLocal(receives.key(place), address, length, true);
        boolean delivered = false;
        if (entry != null) {
            try {
                delivered = NativeMemory.write(from, source, entry.space(), address, length);
            } finally {
                entry.leave();
            }
        }
        if (delivered) {
            return WorkCompletionStatus.SUCCESS;
        }
        abandonReceive(WorkCompletionStatus.LOC_PROT_ERR);
        return refuse(WorkCompletionStatus.REM_OP_ERR, AsyncEvent.Type.QP_FATAL, "a receive buffer that may not be written");
    }

    /// Invalidates the window that a SEND names.
    WorkCompletionStatus invalidate(int key) {
        hold.leave();
        if (queues.device().invalidate(queues, key)) {
            return WorkCompletionStatus.SUCCESS;
        }
        abandonReceive(WorkCompletionStatus.WR_FLUSH_ERR);
        return refuse(WorkCompletionStatus.REM_ACCESS_ERR, AsyncEvent.Type.QP_ACCESS_ERR,
                "a SEND to invalidate key 0x" + Integer.toHexString(key) + ", which is of no window of this queue pair");
    }

    /// Completes the receive: the whole message is there.
    void received(WorkCompletionOpcode opcode, int length, int flags, int data) {
        long taken = place;
        place = -1;
        queues.receives().complete(taken, WorkCompletionStatus.SUCCESS, opcode, length, flags, data);
    }

    /// Fails the receive that was taken, if one was.
    void abandonReceive(WorkCompletionStatus status) {
        if (place >= 0) {
            long taken = place;
            place = -1;
            queues.receives().complete(taken, status, WorkCompletionOpcode.RECV, 0, 0, 0);
        }
    }

    /// Forgets a receive under way, as at a reset.
    void forget() {
        place = -1;
    }

    private WorkCompletionStatus refuseAccess(String verb, long address, int key, int length) {
        abandonReceive(WorkCompletionStatus.WR_FLUSH_ERR);
        return refuse(WorkCompletionStatus.REM_ACCESS_ERR, AsyncEvent.Type.QP_ACCESS_ERR, verb + " of " + length
                + " bytes at 0x" + Long.toHexString(address) + " with key 0x" + Integer.toHexString(key));
    }

    /// Answers a request with an error, from where the queue pair serves no more.
    WorkCompletionStatus refuse(WorkCompletionStatus status, AsyncEvent.Type event, String what) {
        if (queues.markError()) {
            queues.raise(event, "refused " + what + " from " + queues.remote());
        }
        return status;
    }
}
