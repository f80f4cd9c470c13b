package io.leasehold.structures.internal.client.handle;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.memory.HeapMemory;
import io.leasehold.structures.internal.memory.Memory;
import java.lang.invoke.VarHandle;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;

/// Keeps what a handle holds at the nodes for a while: leases, extents and its registration as a writer. Thread-safe.
///
/// Each operation runs on one attachment from its start to its end. A *retired* attachment admits no more operations, and closes its
/// memory after the last one.
final class HeapAttachment<E extends Engine<E>> {
    private static final System.Logger LOG = System.getLogger(HeapAttachment.class.getName());

    final Memory memory;
    final E engine;
    /// Adders keep threads from contending for one word. Entries and exits have separate adders, since the sum of a single adder that goes
    /// up and down could miss an operation in flight.
    private final LongAdder entered = new LongAdder();
    private final LongAdder left = new LongAdder();
    private volatile boolean isRetired;
    private final AtomicBoolean isClosing = new AtomicBoolean();
    private final AtomicBoolean isTicking = new AtomicBoolean();
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile boolean wasUsed;
    private volatile boolean hasChores;

    HeapAttachment(Memory memory, E engine) {
        this.memory = memory;
        this.engine = engine;
    }

    /// Returns whether the operation may run; then [#leave()] must follow.
    boolean enter() {
        if (isRetired) {
            return false;
        }
        if (countAndAsk(entered)) {
            leave();
            return false;
        }
        return true;
    }

    void leave() {
        if (countAndAsk(left) && mustClose()) {
            closeInBackground();
        }
    }

    /// Increments `counter`, and returns whether the attachment is retired. If it is not, the thread that retires it sees the increment.
    private boolean countAndAsk(LongAdder counter) {
        counter.increment();
        VarHandle.fullFence();
        return isRetired;
    }

    HeapAttachment<E> noteUse() {
        if (!wasUsed) {
            wasUsed = true;
        }
        return this;
    }

    /// Returns whether [#noteUse()] was called since the last call.
    boolean takeUse() {
        boolean before = wasUsed;
        wasUsed = false;
        return before;
    }

    /// Returns true once, when its memory has come to hold something.
    boolean beginsToTick() {
        return !isTicking.get() && memory instanceof HeapMemory held && !held.isBare() && isTicking.compareAndSet(false, true);
    }

    void noteChores() {
        hasChores = true;
    }

    boolean hasChores() {
        return hasChores;
    }

    boolean isBusy() {
        return left.sum() != entered.sum();
    }

    boolean isRetired() {
        return isRetired;
    }

    /// Retires it without waiting.
    void retire() {
        if (markRetired()) {
            closeInBackground();
        }
    }

    /// Retires it, and closes it on this thread if no operation is in flight.
    void retireAndClose() {
        if (markRetired()) {
            close();
        }
    }

    /// Returns whether the caller has to close it.
    private boolean markRetired() {
        isRetired = true;
        return mustClose();
    }

    private boolean mustClose() {
        return !isBusy() && isClosing.compareAndSet(false, true);
    }

    void awaitClosed(Duration timeout) {
        if (!Uninterruptibles.awaitUninterruptibly(closed, timeout)) {
            LOG.log(System.Logger.Level.DEBUG, "an operation keeps a retired attachment open");
        }
    }

    private void closeInBackground() {
        Threads.chore("leasehold-detach").start(this::close);
    }

    private void close() {
        try {
            engine.close();
            memory.close();
        } catch (LeaseException | IllegalStateException e) {
            LOG.log(System.Logger.Level.DEBUG, "a handle could not give back what it held; a sweep will", e);
        } finally {
            closed.countDown();
        }
    }
}
