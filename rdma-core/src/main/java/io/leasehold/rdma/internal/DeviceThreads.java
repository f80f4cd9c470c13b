package io.leasehold.rdma.internal;

import io.leasehold.rdma.internal.shared.Threads;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// What a device runs now: platform threads that read connections or block in native code, and jobs, which include the user's handlers.
public final class DeviceThreads {
    private final Set<Thread> running = ConcurrentHashMap.newKeySet();
    private final Set<Job> jobs = ConcurrentHashMap.newKeySet();

    private final class Job {
        private final CountDownLatch ended = new CountDownLatch(1);
        // Guarded by this, so that no interrupt reaches the next job of the same thread.
        private @Nullable Thread thread;
        private boolean isInterrupted;

        void run(Runnable task) {
            runOn(Thread.currentThread());
            try {
                task.run();
            } finally {
                runOn(null);
                jobs.remove(this);
                ended.countDown();
            }
        }

        private synchronized void runOn(@Nullable Thread next) {
            thread = next;
            if (isInterrupted) {
                interrupt();
            }
        }

        synchronized void interrupt() {
            isInterrupted = true;
            if (thread != null) {
                thread.interrupt();
            }
        }

        synchronized boolean runsHere() {
            return Thread.currentThread().equals(thread);
        }
    }

    /// Runs `task` as [Threads#upkeep] does.
    public void startJob(String name, Runnable task) {
        start(Threads.upkeep(name), task);
    }

    /// Runs `task` on a new virtual thread. It may only hasten what a timeout finds too.
    public void startVirtual(String name, Runnable task) {
        start(Threads.virtual(name)::start, task);
    }

    private void start(Threads.Starter starter, Runnable task) {
        Job job = new Job();
        jobs.add(job);
        starter.start(() -> job.run(task));
    }

    /// A platform thread that runs `task`, not yet started.
    public Thread newPlatform(String name, Runnable task) {
        return Threads.daemon(name).unstarted(counted(task));
    }

    /// Runs `task` on a new platform thread.
    public void startPlatform(String name, Runnable task) {
        start(newPlatform(name, task));
    }

    private Runnable counted(Runnable task) {
        return () -> {
            try {
                task.run();
            } finally {
                running.remove(Thread.currentThread());
            }
        };
    }

    /// Starts a thread of this kind.
    public void start(Thread thread) {
        running.add(thread);
        try {
            thread.start();
        } catch (Error e) {
            // The system has no more threads to give.
            running.remove(thread);
            throw e;
        }
    }

    /// How many there are.
    public int count() {
        return running.size() + jobs.size();
    }

    /// Interrupts what runs for the user, and waits until all have ended, but not for the calling thread itself.
    ///
    /// @return whether they ended in time
    public boolean stop(long deadlineNanos) throws InterruptedException {
        jobs.forEach(Job::interrupt);
        for (Job job : jobs) {
            if (!job.runsHere() && !job.ended.await(deadlineNanos - NicClock.nanos(), TimeUnit.NANOSECONDS)) {
                return false;
            }
        }
        for (Thread thread : running) {
            long left = deadlineNanos - NicClock.nanos();
            if (thread != Thread.currentThread() && (left <= 0 || !thread.join(Duration.ofNanos(left)))) {
                return false;
            }
        }
        return true;
    }
}
