package io.leasehold.rdma.internal.shared;

import java.util.Iterator;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Runs tasks that do not wait, each when it is due, on one platform thread. That ends when nothing has been scheduled for a second.
/// A task that throws is logged. Thread-safe, and without a lock for the same reason as [Workers].
public final class Timer {
    private static final System.Logger LOG = System.getLogger(Timer.class.getName());
    private static final long IDLE_NANOS = 1_000_000_000;
    private static final long DELAY_NANOS_MAX = Long.MAX_VALUE / 2;

    private final String name;
    private final LongSupplier clock;
    private final long originNanos;
    private final AtomicLong numbers = new AtomicLong();
    private final NavigableSet<Entry> entries = new ConcurrentSkipListSet<>();
    private final AtomicBoolean isRunning = new AtomicBoolean();
    private volatile @Nullable Thread thread;

    private record Entry(long dueNanos, long number, Task task) implements Comparable<Entry> {
        @Override
        public int compareTo(Entry other) {
            return dueNanos != other.dueNanos ? Long.compare(dueNanos, other.dueNanos) : Long.compare(number, other.number);
        }
    }

    private final class Task extends FutureTask<Void> {
        /// 0 if it runs once.
        private final long periodNanos;
        private volatile @Nullable Entry entry;

        Task(Runnable action, long periodNanos) {
            super(() -> runLogged(action), null);
            this.periodNanos = periodNanos;
        }

        void runWhenDue() {
            if (periodNanos == 0) {
                run();
            } else if (runAndReset()) {
                Future<?> _ = schedule(this, periodNanos);
            }
        }

        @Override
        protected void done() {
            Entry last = entry;
            if (last != null && isCancelled()) {
                entries.remove(last);
            }
        }
    }

    Timer(String name, LongSupplier clock) {
        this.name = name;
        this.clock = clock;
        originNanos = clock.getAsLong();
    }

    /// An empty timer with the same name and clock.
    public Timer another() {
        return new Timer(name, clock);
    }

    /// Runs `action` once, `delayNanos` from now.
    public Future<?> after(long delayNanos, Runnable action) {
        return schedule(new Task(action, 0), delayNanos);
    }

    /// Runs `action` after each pause of `periodNanos` until it is cancelled.
    public Future<?> every(long periodNanos, Runnable action) {
        return schedule(new Task(action, Math.max(1, periodNanos)), periodNanos);
    }

    private long now() {
        return clock.getAsLong() - originNanos;
    }

    private Task schedule(Task task, long delayNanos) {
        Entry entry = new Entry(now() + Math.clamp(delayNanos, 0, DELAY_NANOS_MAX), numbers.incrementAndGet(), task);
        task.entry = entry;
        entries.add(entry);
        if (task.isCancelled()) {
            entries.remove(entry);
        } else if (isRunning.compareAndSet(false, true)) {
            start();
        } else if (delayNanos < IDLE_NANOS && entries.lower(entry) == null) {
            // For a later task the thread wakes in time by itself.
            LockSupport.unpark(thread);
        }
        return task;
    }

    private void start() {
        try {
            Threads.daemon(name).inheritInheritableThreadLocals(false).start(this::run);
        } catch (OutOfMemoryError e) {
            // The system has no more threads to give, and the next task tries again.
            isRunning.set(false);
            throw e;
        }
    }

    private void run() {
        Threads.markVital();
        do {
            thread = Thread.currentThread();
            runUntilIdle();
            isRunning.set(false);
        } while (!entries.isEmpty() && isRunning.compareAndSet(false, true));
    }

    private void runUntilIdle() {
        long busyNanos = now();
        while (true) {
            Iterator<Entry> all = entries.iterator();
            Entry first = all.hasNext() ? all.next() : null;
            long nowNanos = now();
            busyNanos = first == null ? busyNanos : nowNanos;
            long leftNanos = (first == null ? busyNanos + IDLE_NANOS : first.dueNanos) - nowNanos;
            if (leftNanos > 0) {
                // A cancellation wakes nobody, and must not leave the thread waiting for a distant task.
                LockSupport.parkNanos(this, Math.min(leftNanos, IDLE_NANOS));
                boolean _ = Thread.interrupted();
            } else if (first == null) {
                return;
            } else if (entries.remove(first)) {
                first.task.runWhenDue();
            }
        }
    }

    private void runLogged(Runnable action) {
        try {
            action.run();
        } catch (RuntimeException | Error e) {
            LOG.log(System.Logger.Level.WARNING, "a task of " + name + " failed", e);
        }
    }
}
