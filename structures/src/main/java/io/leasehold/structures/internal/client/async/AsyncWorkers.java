package io.leasehold.structures.internal.client.async;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs the asynchronous operations that need a thread each, because they run the caller's code or take several steps. A bounded number run
/// at a time, and each gives its turn up before it completes futures. Thread-safe.
public final class AsyncWorkers {
    static final int THREADS_MAX = 32;

    private final AcceptedWork work;
    // The monitor of `work` guards these.
    private final Queue<Job> queued = new ArrayDeque<>();
    private int running;
    private boolean hasStandby;

    /// One or more accepted operations.
    public interface Job {
        /// Gives them their outcomes, and throws nothing.
        void run();

        /// Ends them, under the monitor.
        void end(Completions completions);
    }

    public AsyncWorkers(AcceptedWork work) {
        this.work = work;
    }

    /// Runs an operation that has no order with any other.
    public <T extends @Nullable Object> CompletableFuture<T> run(AsyncOperation<T> operation, Supplier<? extends T> step) {
        synchronized (work) {
            if (work.admit(operation, false)) {
                start(jobOf(operation, step, _ -> { }));
            }
        }
        return operation.future();
    }

    /// @param afterwards runs under the monitor
    public <T extends @Nullable Object> Job jobOf(AsyncOperation<T> operation, Supplier<? extends T> step,
            Consumer<Completions> afterwards) {
        return new Job() {
            private boolean hasBegun;

            @Override
            public void run() {
                hasBegun = operation.tryBegin();
                if (hasBegun) {
                    operation.settleBy(step);
                }
            }

            @Override
            public void end(Completions completions) {
                work.end(operation, hasBegun, completions);
                afterwards.accept(completions);
            }
        };
    }

    /// The caller has the monitor.
    public void start(Job job) {
        queued.add(job);
        callStandby();
    }

    /// Makes sure that a thread is on its way to the next job, since each thread that is here may block in the caller's code. One is
    /// enough, as it calls the next, and so not every job has to wake a thread.
    private void callStandby() {
        if (!hasStandby && hasReadyJob()) {
            hasStandby = true;
            Completions.THREADS.start(this::takeOver);
        }
    }

    private boolean hasReadyJob() {
        return running < THREADS_MAX && !queued.isEmpty();
    }

    private void takeOver() {
        for (Job job = take(true); job != null; job = take(false)) {
            run(job);
            // An interrupt was meant for that job or its callbacks.
            boolean _ = Thread.interrupted();
        }
    }

    private @Nullable Job take(boolean isStandby) {
        synchronized (work) {
            if (isStandby) {
                hasStandby = false;
            }
            if (!hasReadyJob()) {
                return null;
            }
            running++;
            Job job = queued.remove();
            callStandby();
            return job;
        }
    }

    private void run(Job job) {
        job.run();
        Completions completions = work.newCompletions();
        synchronized (work) {
            running--;
            job.end(completions);
            callStandby();
        }
        completions.run();
    }
}
