package io.leasehold.lease.internal.client.control;

import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.shared.Timer;
import java.util.concurrent.Future;

/// The timer threads of a process, shared by all sessions. They end when they have been idle for a second. What they run must not
/// wait.
///
/// One does what is due: extensions, deadlines, looks at what may have broken. The other gives signs of life, and does nothing
/// else: what the first one runs may take long on a busy machine, if only to load its classes, and a node ends a session that it
/// does not hear.
public final class SessionTimer {
    private static final Timer TASKS = Threads.timer("leasehold-session-timer");
    private static final Timer BEATS = Threads.timer("leasehold-session-beats");

    private SessionTimer() {
    }

    /// Runs `task` once, `delayNanos` from now.
    public static Future<?> after(long delayNanos, Runnable task) {
        return TASKS.after(delayNanos, task);
    }

    /// Runs `task` every `periodNanos` until it is cancelled.
    public static Future<?> every(long periodNanos, Runnable task) {
        return TASKS.every(periodNanos, task);
    }

    /// Runs `beat`, which gives a sign of life, once, `delayNanos` from now.
    public static Future<?> beat(long delayNanos, Runnable beat) {
        return BEATS.after(delayNanos, beat);
    }
}
