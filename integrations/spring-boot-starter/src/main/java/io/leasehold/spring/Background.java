package io.leasehold.spring;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/// Runs the starter's blocking jobs on platform threads, since the JDK can hang while virtual threads load classes.
final class Background {
    static final int THREADS_MAX = 64;

    private static final String NAME = "leasehold-spring";
    /// Jobs wait for each other, so those beyond the pool get a virtual thread instead of a place in a queue.
    private static final Executor POOL = new ThreadPoolExecutor(0, THREADS_MAX, 1, TimeUnit.SECONDS, new SynchronousQueue<>(),
            Thread.ofPlatform().daemon().name(NAME).inheritInheritableThreadLocals(false).factory(),
            (job, _) -> Thread.ofVirtual().name(NAME).inheritInheritableThreadLocals(false).start(job));
    private static final Semaphore LOADERS = new Semaphore(THREADS_MAX);

    private Background() {
    }

    /// The job gets the caller's context class loader, since applications may share the pool.
    static void start(Runnable job) {
        ClassLoader loader = Thread.currentThread().getContextClassLoader();
        POOL.execute(() -> {
            Thread.currentThread().setContextClassLoader(loader);
            job.run();
        });
    }

    /// Returns an executor for one job. Its new thread inherits the caller's inheritable thread-local values as they are now, and costs
    /// little if it never starts.
    static Executor loader() {
        CompletableFuture<Runnable> job = new CompletableFuture<>();
        Thread thread = Thread.ofPlatform().daemon().name(NAME).unstarted(() -> runWithinBound(job.join()));
        return task -> {
            job.complete(task);
            thread.start();
        };
    }

    private static void runWithinBound(Runnable job) {
        if (!LOADERS.tryAcquire()) {
            Thread.ofVirtual().name(NAME).start(job);
            return;
        }
        try {
            job.run();
        } finally {
            LOADERS.release();
        }
    }
}
