package io.leasehold.structures.internal.async;

import io.leasehold.rdma.internal.shared.Threads;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// The one timer thread that all handles of a process share. It ends when nothing is scheduled.
public final class HandleTimer {
    private static final ScheduledExecutorService TASKS = Threads.timer("leasehold-handle-timer");

    private HandleTimer() {
    }

    /// Runs `task`, which must neither block nor throw, after `delayNanos`.
    public static Future<?> after(long delayNanos, Runnable task) {
        return TASKS.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }
}
