package io.leasehold.structures.internal.async;

import io.leasehold.structures.internal.async.OperationFuture.Kind;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs a structure's asynchronous operations on a bounded set of virtual threads, which start with the first operations and end
/// when idle.
///
/// An operation that has to wait for others ([#attempt]) gives its thread back between two attempts, so any number of waiting
/// operations leaves room for those that would end their wait. [OperationFuture] says what happens when a caller completes a
/// future (`cancel`, `orTimeout`). Thread-safe.
public final class AsyncWorkers implements AutoCloseable {
    /// Threads of one structure. An operation holds one while its verbs are in flight, so this bounds the doorbells that are.
    static final int THREADS_MAX = 32;
    /// Operations of one structure that have not ended.
    static final int PENDING_MAX = 1 << 16;

    private static final long IDLE_SECONDS = 5;
    private static final long WAIT_NANOS_MIN = 20_000;
    private static final long WAIT_NANOS_MAX = 2_000_000;
    private static final long SPIN_NANOS_MAX = 300_000;

    private final String name;
    private final LongSupplier clock;
    private final ScheduledThreadPoolExecutor threads;
    private final Set<Operation<?>> pending = ConcurrentHashMap.newKeySet();
    private final AtomicInteger count = new AtomicInteger();

    /// @param name the structure's, for threads and messages
    /// @param clock `Memory.clock()` of the structure
    public AsyncWorkers(String name, LongSupplier clock) {
        this.name = name;
        this.clock = clock;
        threads = new ScheduledThreadPoolExecutor(THREADS_MAX, Thread.ofVirtual().name("leasehold-" + name + "-", 0).factory());
        threads.setKeepAliveTime(IDLE_SECONDS, TimeUnit.SECONDS);
        threads.allowCoreThreadTimeOut(true);
        threads.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    }

    /// Runs `operation` and completes with what it returns or throws.
    ///
    /// The future fails with [RejectedExecutionException] if [#PENDING_MAX] operations are pending, and with
    /// [IllegalStateException] if the structure is closed before the operation has begun.
    public <T extends @Nullable Object> CompletableFuture<T> run(Supplier<? extends T> operation) {
        return write(operation, 0, null, null);
    }

    /// As [#run], for an operation that changes nothing.
    public <T extends @Nullable Object> CompletableFuture<T> read(Supplier<? extends T> operation) {
        return submit(new Operation<>(Kind.READ, operation, 0, null, _ -> { }, null));
    }

    /// As [#attempt], for an operation that takes no elements.
    public <T extends @Nullable Object> CompletableFuture<T> write(Supplier<? extends T> attempt, long timeoutNanos,
            @Nullable T otherwise, @Nullable Waiters waiters) {
        return submit(new Operation<>(Kind.WRITE, attempt, timeoutNanos, otherwise, _ -> { }, waiters));
    }

    /// Runs `attempt` until it returns something other than `null`, and completes with that, or with `otherwise` when
    /// `timeoutNanos` have passed. It is made at least once, and stays on no thread between attempts.
    ///
    /// @param undelivered gets an answer, not `null`, that the future could not take because a caller had forced its outcome
    ///     (`obtrudeValue`, `completeAsync`)
    public <T extends @Nullable Object> CompletableFuture<T> attempt(Supplier<? extends T> attempt, long timeoutNanos,
            @Nullable T otherwise, Consumer<? super T> undelivered) {
        return attempt(attempt, timeoutNanos, otherwise, undelivered, null);
    }

    /// As the other form, but after a few quick attempts the operation waits among `waiters` instead of polling.
    public <T extends @Nullable Object> CompletableFuture<T> attempt(Supplier<? extends T> attempt, long timeoutNanos,
            @Nullable T otherwise, Consumer<? super T> undelivered, @Nullable Waiters waiters) {
        return submit(new Operation<>(Kind.TAKE, attempt, timeoutNanos, otherwise, undelivered, waiters));
    }

    private <T extends @Nullable Object> CompletableFuture<T> submit(Operation<T> operation) {
        if (count.incrementAndGet() > PENDING_MAX) {
            count.decrementAndGet();
            operation.future.fail(
                    new RejectedExecutionException(name + " has " + PENDING_MAX + " asynchronous operations pending"));
            return operation.future;
        }
        pending.add(operation);
        operation.future.whenComplete((answer, failure) -> {
            pending.remove(operation);
            count.decrementAndGet();
            operation.leave();
        });
        operation.schedule(0);
        return operation.future;
    }

    /// Lets operations that are on a thread end by themselves; fails all others.
    @Override
    public void close() {
        threads.shutdown();
        pending.forEach(Operation::failUnlessOnThread);
    }

    private final class Operation<T extends @Nullable Object> {
        final OperationFuture<T> future;
        private final Supplier<? extends T> attempt;
        private final Consumer<? super T> undelivered;
        private final long begin = clock.getAsLong();
        private final long timeoutNanos;
        private final @Nullable T otherwise;
        private final @Nullable Waiters waiters;
        private long waitNanos = WAIT_NANOS_MIN;
        private volatile @Nullable CompletableFuture<?> turn;

        Operation(Kind kind, Supplier<? extends T> attempt, long timeoutNanos, @Nullable T otherwise, Consumer<? super T> undelivered,
                @Nullable Waiters waiters) {
            this.waiters = waiters;
            future = new OperationFuture<>(kind, timeoutNanos > 0);
            this.attempt = attempt;
            this.timeoutNanos = timeoutNanos;
            this.otherwise = otherwise;
            this.undelivered = undelivered;
        }

        void schedule(long delayNanos) {
            try {
                threads.schedule(this::step, delayNanos, TimeUnit.NANOSECONDS);
            } catch (RejectedExecutionException e) {
                failUnlessOnThread();
            }
        }

        private void step() {
            if (!future.beginAttempt()) {
                return;
            }
            try {
                T answer = attempt.get();
                long left = timeoutNanos - (clock.getAsLong() - begin);
                if (answer != null) {
                    if (!future.succeed(answer)) {
                        undelivered.accept(answer);
                    }
                    return;
                }
                if (left <= 0) {
                    future.succeed(otherwise);
                    return;
                }
                long delay = Math.min(waitNanos, left);
                waitNanos = Math.min(waitNanos * 2, WAIT_NANOS_MAX);
                if (future.endAttempt()) {
                    return;
                }
                if (waiters == null || delay < SPIN_NANOS_MAX && waiters.isEmpty() && turn == null) {
                    schedule(delay);
                } else {
                    awaitTurn(waiters.enqueue(left));
                }
            } catch (Throwable e) {
                future.fail(e);
            }
        }

        private void awaitTurn(CompletableFuture<?> next) {
            turn = next;
            next.thenRun(() -> schedule(0));
            if (future.isDone()) {
                leave();
            }
        }

        void leave() {
            CompletableFuture<?> last = turn;
            if (waiters != null && last != null) {
                last.cancel(false);
                waiters.leave();
            }
        }

        void failUnlessOnThread() {
            if (future.beginAttempt()) {
                future.fail(
                        new IllegalStateException(name + " was closed before the operation began or while it waited"));
            }
        }
    }
}
