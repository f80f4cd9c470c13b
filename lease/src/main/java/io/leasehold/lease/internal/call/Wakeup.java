package io.leasehold.lease.internal.call;

import java.util.concurrent.Semaphore;

/// Lets the virtual thread of a call connection sleep until it has work. Any thread may signal.
public final class Wakeup {
    private final Semaphore signals = new Semaphore(0);

    /// Makes the current or the next [#await] return.
    public void signal() {
        if (signals.availablePermits() == 0) {
            signals.release();
        }
    }

    /// Waits for a signal, and consumes all that have arrived.
    // The JDK does not preempt virtual threads. Without the yield, a connection that always has work would keep its carrier for good.
    @SuppressWarnings("ThreadPriorityCheck")
    public void await() {
        if (signals.drainPermits() > 0) {
            Thread.yield();
        } else {
            signals.acquireUninterruptibly();
        }
    }
}
