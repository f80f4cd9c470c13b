package io.leasehold.rdma.internal.shared;

import java.util.Deque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// A bounded pool of platform threads, which end after an idle second. Thread-safe.
///
/// The JDK's pools have locks, and a virtual thread that is next in line for a lock and gets no carrier holds up all threads behind it.
/// Nothing here waits for another thread.
public final class Workers {
    private static final String IDLE_NAME = "leasehold-worker";
    private static final long IDLE_NANOS = 1_000_000_000;

    private final int threadsMax;
    private final boolean overflows;
    private final boolean isVital;
    private final Semaphore unstarted;
    private final Queue<Job> jobs = new ConcurrentLinkedQueue<>();
    /// The last to rest comes first, so that the others can end.
    private final Deque<Thread> idle = new ConcurrentLinkedDeque<>();

    private record Job(String name, Runnable task, @Nullable ClassLoader loader) {
    }

    private Workers(int threadsMax, boolean overflows, boolean isVital) {
        this.threadsMax = threadsMax;
        this.overflows = overflows;
        this.isVital = isVital;
        unstarted = new Semaphore(threadsMax);
    }

    /// While all threads are busy, a job goes to the first that is free or to a virtual thread, whichever can run sooner. Jobs may
    /// therefore wait for each other.
    ///
    /// @param isVital see [Threads#isVital]
    public static Workers overflowing(int threadsMax, boolean isVital) {
        return new Workers(threadsMax, true, isVital);
    }

    /// While all threads are busy, a job waits for one. Jobs must not wait for each other.
    public static Workers queueing(int threadsMax) {
        return new Workers(threadsMax, false, true);
    }

    /// An empty pool with the same settings.
    public Workers another() {
        return new Workers(threadsMax, overflows, isVital);
    }

    /// Runs `task` soon, on a thread that has this name meanwhile. What it throws goes to the handler of uncaught exceptions.
    public void start(String name, Runnable task) {
        jobs.add(new Job(name, task, Thread.currentThread().getContextClassLoader()));
        if (!summon() && overflows) {
            Threads.virtual(IDLE_NAME).start(this::runNext);
        }
    }

    /// Returns a starter for one job, which gets a new thread instead of a pooled one. The thread inherits the caller's inheritable
    /// thread-local values as they are now, and costs little if it never starts. Beyond the bound, it passes the job to a virtual thread.
    public Threads.Starter inheriting(String name) {
        CompletableFuture<Runnable> job = new CompletableFuture<>();
        Thread thread = Threads.daemon(name).unstarted(() -> runWithinBound(name, job.join()));
        return task -> {
            job.complete(task);
            thread.start();
        };
    }

    private void runWithinBound(String name, Runnable task) {
        if (!unstarted.tryAcquire()) {
            Threads.virtual(name).start(task);
            return;
        }
        try {
            task.run();
        } finally {
            unstarted.release();
        }
    }

    /// Returns whether a platform thread will look for a job.
    private boolean summon() {
        Thread resting = idle.pollFirst();
        if (resting != null) {
            LockSupport.unpark(resting);
            return true;
        }
        if (!unstarted.tryAcquire()) {
            return false;
        }
        try {
            Threads.daemon(IDLE_NAME).inheritInheritableThreadLocals(false).start(this::work);
            return true;
        } catch (OutOfMemoryError _) {
            // The system has no more threads to give, so the job waits as it does in a full pool.
            unstarted.release();
            return false;
        }
    }

    private void work() {
        try {
            while (runNext() || rest()) {
                // An interrupt was meant for the job.
                boolean _ = Thread.interrupted();
            }
        } finally {
            unstarted.release();
            if (!jobs.isEmpty()) {
                boolean _ = summon();
            }
        }
    }

    /// Returns whether there may be a job.
    private boolean rest() {
        Thread self = Thread.currentThread();
        self.setName(IDLE_NAME);
        // A job may have left a permit, which would end the rest at once.
        LockSupport.unpark(self);
        LockSupport.park(this);
        idle.addFirst(self);
        if (jobs.isEmpty()) {
            LockSupport.parkNanos(this, IDLE_NANOS);
        }
        return !idle.remove(self) || !jobs.isEmpty();
    }

    private boolean runNext() {
        Job job = jobs.poll();
        if (job == null) {
            return false;
        }
        Thread self = Thread.currentThread();
        self.setName(job.name);
        self.setContextClassLoader(job.loader);
        if (isVital) {
            Threads.markVital();
        }
        try {
            job.task.run();
        } catch (RuntimeException | Error e) {
            self.getUncaughtExceptionHandler().uncaughtException(self, e);
        }
        return true;
    }
}
