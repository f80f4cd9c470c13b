package io.leasehold.structures.internal.client.handle;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.memory.Memory;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/// Keeps what a handle holds at the nodes for a while: leases, extents and its registration as a writer. Thread-safe.
///
/// Each operation runs on one attachment from its start to its end. A *retired* attachment admits no more operations, and closes its
/// memory after the last one.
final class HeapAttachment<E extends Engine<E>> {
    private static final System.Logger LOG = System.getLogger(HeapAttachment.class.getName());
    private static final int RETIRED = Integer.MIN_VALUE;

    final Memory memory;
    final E engine;
    /// The operations in flight, plus [#RETIRED].
    private final AtomicInteger state = new AtomicInteger();
    private final CountDownLatch closed = new CountDownLatch(1);
    private volatile boolean wasUsed;
    private volatile boolean hasChores;

    HeapAttachment(Memory memory, E engine) {
        this.memory = memory;
        this.engine = engine;
    }

    /// Returns whether the operation may run; then [#leave()] must follow.
    boolean enter() {
        for (int seen = state.get(); seen >= 0; seen = state.get()) {
            if (state.weakCompareAndSetVolatile(seen, seen + 1)) {
                return true;
            }
        }
        return false;
    }

    void leave() {
        if (state.decrementAndGet() == RETIRED) {
            closeInBackground();
        }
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

    void noteChores() {
        hasChores = true;
    }

    boolean hasChores() {
        return hasChores;
    }

    boolean isBusy() {
        return (state.get() & ~RETIRED) != 0;
    }

    boolean isRetired() {
        return state.get() < 0;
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
        return state.getAndUpdate(seen -> seen | RETIRED) == 0;
    }

    void awaitClosed(Duration timeout) {
        if (!Uninterruptibles.awaitUninterruptibly(closed, timeout)) {
            LOG.log(System.Logger.Level.DEBUG, "an operation keeps a retired attachment open");
        }
    }

    private void closeInBackground() {
        Threads.virtual("leasehold-detach").start(this::close);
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
