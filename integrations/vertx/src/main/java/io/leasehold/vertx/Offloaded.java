package io.leasehold.vertx;

import com.google.common.util.concurrent.MoreExecutors;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.shared.Timer;
import io.vertx.core.Completable;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.lang.System.Logger.Level;
import java.lang.System.Logger;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps what blocks away from the event loops, and brings the results back. It takes no worker of Vert.x, since an application may block
/// all of those while it waits for a result. Thread-safe.
final class Offloaded {
    static final Logger LOG = System.getLogger("io.leasehold.vertx");
    /// Runs each job at once, on a thread of its own.
    static final Executor POOL = Threads.task("leasehold-vertx")::start;
    static final Duration RETRY_PAUSE = Duration.ofMillis(500);

    private static final Timer TIMER = Threads.timer("leasehold-vertx");
    private static final int PENDING_MAX = 65_536;

    private final Vertx vertx;
    private final Semaphore room = new Semaphore(PENDING_MAX);

    Offloaded(Vertx vertx) {
        this.vertx = vertx;
    }

    /// Returns an executor that runs its jobs one after another, and has no thread while it has none.
    static Executor serial() {
        // The waiters for locks can fill the other pool.
        return MoreExecutors.newSequentialExecutor(Threads.callback("leasehold-vertx")::start);
    }

    static void retry(Executor executor, Runnable job) {
        java.util.concurrent.Future<?> _ = TIMER.after(RETRY_PAUSE.toNanos(), () -> executor.execute(job));
    }

    /// Begins an operation, which fails without effect if too many are pending.
    <T extends @Nullable Object> CompletableFuture<T> bounded(Supplier<CompletableFuture<T>> operation) {
        if (!room.tryAcquire()) {
            return CompletableFuture.failedFuture(new RejectedExecutionException(PENDING_MAX + " operations are pending"));
        }
        return begin(operation).whenComplete((_, _) -> room.release());
    }

    <T extends @Nullable Object> CompletableFuture<T> run(Supplier<T> blocking) {
        return bounded(() -> CompletableFuture.supplyAsync(blocking, POOL));
    }

    /// Begins an operation, and returns a future whose handlers run on the caller's context.
    <T extends @Nullable Object> Future<T> onContext(Supplier<CompletableFuture<T>> operation) {
        CompletableFuture<T> plain = new CompletableFuture<>();
        Future<T> result = Future.fromCompletionStage(plain, vertx.getOrCreateContext());
        pass(operation, (value, failure) -> {
            boolean _ = failure == null ? plain.complete(value) : plain.completeExceptionally(failure);
        });
        return result;
    }

    /// Begins an operation, and completes `promise` on the thread that ends it. A failure arrives as it was thrown.
    static <T extends @Nullable Object> void pass(Supplier<CompletableFuture<T>> operation, Completable<T> promise) {
        CompletableFuture<?> _ = begin(operation).whenComplete((value, failure) -> promise.complete(value,
                failure instanceof CompletionException ? failure.getCause() : failure));
    }

    static <T extends @Nullable Object> CompletableFuture<T> begin(Supplier<CompletableFuture<T>> operation) {
        try {
            return operation.get();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /// For handles whose pending operations report their own failures.
    static void closeQuietly(AutoCloseable handle) {
        try {
            handle.close();
        } catch (Exception e) {
            LOG.log(Level.DEBUG, () -> "cannot close " + handle, e);
        }
    }
}
