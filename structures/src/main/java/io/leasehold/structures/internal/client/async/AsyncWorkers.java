package io.leasehold.structures.internal.client.async;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.async.OperationFuture.Kind;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs a structure's asynchronous operations on virtual threads, a bounded number at a time. An operation gives its turn
/// up before it completes its future, so the callers' callbacks may block. One that gets no turn within the handle's timeout fails.
///
/// An operation that has to wait for others ([#attempt]) gives its thread back between two attempts, so any number of waiting
/// operations leaves room for those that would end their wait. [OperationFuture] says what happens when a caller completes a
/// future (`cancel`, `orTimeout`). Thread-safe.
public final class AsyncWorkers implements AutoCloseable {
    /// Threads of one structure. An operation holds one while its verbs are in flight, so this bounds the doorbells that are.
    static final int THREADS_MAX = 32;
    /// Operations of one structure that have not ended.
    static final int PENDING_MAX = 1 << 16;

    private static final long WAIT_NANOS_MIN = 20_000;
    private static final long WAIT_NANOS_MAX = 2_000_000;
    private static final long SPIN_NANOS_MAX = 300_000;
    /// The timer keeps a handle for no longer after its last operation, and closing waits no longer for callbacks.
    private static final long WATCH_NANOS = 1_000_000_000;
    private static final ThreadFactory THREADS = Threads.virtual("leasehold-async").factory();

    private final String name;
    private final LongSupplier clock;
    private final Supplier<RetryDeadline> deadlines;
    private final Set<Operation<?>> pending = ConcurrentHashMap.newKeySet();
    private final AtomicInteger count = new AtomicInteger();
    private volatile boolean isClosed;
    // Guarded by this.
    private final ArrayDeque<Queued> queued = new ArrayDeque<>();
    private int running;
    private boolean isWatched;

    private record Queued(Operation<?> operation, RetryDeadline deadline) {
    }

    /// @param name the structure's, for messages
    public AsyncWorkers(String name, TimeLimit timeout, Pacing pacing) {
        this.name = name;
        clock = pacing.clock();
        String what = "an asynchronous operation on " + name;
        deadlines = () -> timeout.start(pacing, what);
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
        if (count.incrementAndGet() > PENDING_MAX || isClosed) {
            count.decrementAndGet();
            operation.future.fail(isClosed ? closed()
                    : new RejectedExecutionException(name + " has " + PENDING_MAX + " asynchronous operations pending"));
            return operation.future;
        }
        pending.add(operation);
        operation.future.whenComplete((_, _) -> operation.leave());
        enqueue(operation);
        return operation.future;
    }

    private void enqueue(Operation<?> operation) {
        synchronized (this) {
            if (running >= THREADS_MAX && !isClosed) {
                queued.add(new Queued(operation, deadlines.get()));
                if (!isWatched) {
                    failOverdue();
                }
                return;
            }
            running++;
        }
        THREADS.newThread(operation::step).start();
    }

    private void passTurn() {
        Queued next;
        synchronized (this) {
            next = queued.poll();
            running -= next == null ? 1 : 0;
        }
        if (next != null) {
            THREADS.newThread(next.operation::step).start();
        }
    }

    private synchronized void failOverdue() {
        for (int left = queued.size(); left > 0 && queued.getFirst().deadline.isOver(); left--) {
            Queued late = queued.remove();
            if (clock.getAsLong() - late.operation.begin < late.operation.timeoutNanos) {
                // Its caller has asked to wait for longer, as with a take.
                queued.add(new Queued(late.operation, deadlines.get()));
            } else {
                late.operation.failUnlessOnThread(() -> late.deadline.unavailable("it has waited for the handle's other operations", null));
            }
        }
        isWatched = !queued.isEmpty();
        if (isWatched) {
            HandleTimer.after(Math.min(WATCH_NANOS, queued.getFirst().deadline.remainingNanos()), this::failOverdue);
        }
    }

    /// Lets operations that are on a thread end by themselves; fails all others, and gives their callbacks a second.
    @Override
    public void close() {
        isClosed = true;
        long endNanos = clock.getAsLong() + WATCH_NANOS;
        pending.stream().flatMap(operation -> operation.failUnlessOnThread(this::closed).stream()).toList()
                .forEach(thread -> Uninterruptibles.joinUninterruptibly(thread, Duration.ofNanos(endNanos - clock.getAsLong())));
    }

    private RuntimeException closed() {
        return new IllegalStateException(name + " was closed before the operation began or while it waited");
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

        private void step() {
            if (!future.beginAttempt()) {
                passTurn();
                return;
            }
            try {
                T answer = attemptInTurn();
                long left = timeoutNanos - (clock.getAsLong() - begin);
                if (answer != null || left <= 0) {
                    leave();
                    if (!future.succeed(answer != null ? answer : otherwise) && answer != null) {
                        undelivered.accept(answer);
                    }
                    return;
                }
                long delay = Math.min(waitNanos, left);
                waitNanos = Math.min(waitNanos * 2, WAIT_NANOS_MAX);
                if (future.endAttempt()) {
                    return;
                }
                if (waiters == null || isClosed || delay < SPIN_NANOS_MAX && waiters.isEmpty() && turn == null) {
                    HandleTimer.after(delay, () -> enqueue(this));
                } else {
                    awaitTurn(waiters.enqueue(left));
                }
            } catch (Throwable e) {
                leave();
                future.fail(e);
            }
        }

        private T attemptInTurn() {
            try {
                if (isClosed) {
                    throw closed();
                }
                return attempt.get();
            } finally {
                passTurn();
            }
        }

        private void awaitTurn(CompletableFuture<?> next) {
            turn = next;
            next.thenRun(() -> enqueue(this));
            if (future.isDone()) {
                leave();
            }
        }

        /// Comes before the operation completes its future, whose callbacks may block, and again after any completion.
        void leave() {
            if (pending.remove(this)) {
                count.decrementAndGet();
            }
            CompletableFuture<?> last = turn;
            if (waiters != null && last != null) {
                last.cancel(false);
                waiters.leave();
            }
        }

        /// Fails the future on the thread that it returns, which also runs the callbacks.
        Optional<Thread> failUnlessOnThread(Supplier<RuntimeException> failure) {
            return !future.beginAttempt() ? Optional.empty() : Optional.of(Threads.virtual("leasehold-async").start(() -> {
                leave();
                future.fail(failure.get());
            }));
        }
    }
}
