package io.leasehold.structures.internal.client.async;

import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.shared.Timer;
import java.util.concurrent.Future;

/// Starts the renewals of a process's locks, arenas and claims on time. It is not the [HandleTimer], whose tasks share locks with the
/// application's threads.
public final class HoldTimer {
    private static final Timer TASKS = Threads.timer("leasehold-hold-timer");

    private HoldTimer() {
    }

    /// Runs `task`, which must not block, after `delayNanos`.
    public static Future<?> after(long delayNanos, Runnable task) {
        return TASKS.after(delayNanos, task);
    }
}
