package io.leasehold.structures.internal.async;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The one timer thread that all handles of a process share. It ends when nothing is scheduled.
public final class HandleTimer {
    private static final ScheduledThreadPoolExecutor TASKS = start();

    private HandleTimer() {
    }

    private static ScheduledThreadPoolExecutor start() {
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1,
                task -> Thread.ofPlatform().daemon().name("leasehold-handle-timer").unstarted(task));
        executor.setKeepAliveTime(1, TimeUnit.SECONDS);
        executor.allowCoreThreadTimeOut(true);
        executor.setRemoveOnCancelPolicy(true);
        return executor;
    }

    /// Runs `task`, which must neither block nor throw, after `delayNanos`.
    public static Future<?> after(long delayNanos, Runnable task) {
        return TASKS.schedule(task, delayNanos, TimeUnit.NANOSECONDS);
    }
}
