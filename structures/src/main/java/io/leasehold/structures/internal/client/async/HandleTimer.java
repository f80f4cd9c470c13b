package io.leasehold.structures.internal.client.async;

import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.shared.Timer;
import java.util.concurrent.Future;

/// Provides the one timer thread that all handles of a process share. It ends when nothing is scheduled.
public final class HandleTimer {
    private static final Timer TASKS = Threads.timer("leasehold-handle-timer");

    private HandleTimer() {
    }

    /// Runs `task`, which must neither block nor throw, after `delayNanos`.
    public static Future<?> after(long delayNanos, Runnable task) {
        return TASKS.after(delayNanos, task);
    }
}
