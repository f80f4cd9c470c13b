package io.leasehold.rdma.internal.shared;

import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// The one place where the library creates threads. Each has a name that begins with `leasehold-`.
public final class Threads {
    private Threads() {
    }

    public static Thread.Builder.OfVirtual virtual(String name) {
        return Thread.ofVirtual().name(name);
    }

    /// Platform threads that do not keep the process alive.
    public static Thread.Builder.OfPlatform daemon(String name) {
        return Thread.ofPlatform().daemon().name(name);
    }

    /// A timer whose one thread ends when nothing has been scheduled for a second.
    public static ScheduledExecutorService timer(String name) {
        ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, task -> daemon(name).unstarted(task));
        executor.setKeepAliveTime(1, TimeUnit.SECONDS);
        executor.allowCoreThreadTimeOut(true);
        executor.setRemoveOnCancelPolicy(true);
        return executor;
    }
}
