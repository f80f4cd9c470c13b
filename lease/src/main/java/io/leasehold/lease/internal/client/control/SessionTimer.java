package io.leasehold.lease.internal.client.control;

import io.leasehold.rdma.internal.shared.Threads;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/// The timer threads of a process, shared by all sessions. They end when they have been idle for a second. What they run must not
/// wait.
///
/// One does what is due: extensions, deadlines, looks at what may have broken. The other gives signs of life, and does nothing
/// else: what the first one runs may take long on a busy machine, if only to load its classes, and a node ends a session that it
/// does not hear.
public final class SessionTimer {
    private static final System.Logger LOG = System.getLogger(SessionTimer.class.getName());
    private static final ScheduledExecutorService TASKS = Threads.timer("leasehold-session-timer");
    private static final ScheduledExecutorService BEATS = Threads.timer("leasehold-session-beats");

    private SessionTimer() {
    }

    /// Runs `task` once, `delayNanos` from now.
    public static Future<?> after(long delayNanos, Runnable task) {
        return TASKS.schedule(guarded(task), Math.max(0, delayNanos), TimeUnit.NANOSECONDS);
    }

    /// Runs `task` every `periodNanos` until it is cancelled.
    public static Future<?> every(long periodNanos, Runnable task) {
        return TASKS.scheduleWithFixedDelay(guarded(task), periodNanos, periodNanos, TimeUnit.NANOSECONDS);
    }

    /// Runs `beat`, which gives a sign of life, once, `delayNanos` from now.
    public static Future<?> beat(long delayNanos, Runnable beat) {
        return BEATS.schedule(guarded(beat), delayNanos, TimeUnit.NANOSECONDS);
    }

    /// A task that throws must not end its own repetition.
    private static Runnable guarded(Runnable task) {
        return () -> {
            try {
                task.run();
            } catch (RuntimeException e) {
                LOG.log(System.Logger.Level.WARNING, "a timer task of a session failed", e);
            }
        };
    }
}
