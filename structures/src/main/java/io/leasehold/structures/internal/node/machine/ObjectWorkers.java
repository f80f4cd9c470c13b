package io.leasehold.structures.internal.node.machine;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.rdma.internal.shared.Threads;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Provides the threads on which the code of types runs. An applier only waits for them, so it can give up on code that never returns.
/// Thread-safe.
final class ObjectWorkers {
    private static final ThreadFactory THREADS = Threads.daemon("leasehold-object").factory();
    /// A wait counts polls instead of reading a clock, so a pause of the process counts as one.
    private static final Duration POLL = Duration.ofMillis(100);
    /// For so many times the limit, a wait for a query or a snapshot is no stall.
    private static final int BLOCKED_FACTOR = 5;
    /// A type may sort or index all of a state between two reads or writes, so each so many bytes add the limit once more.
    private static final long TRANSFER_BYTES_PER_STALL = 10 << 20;
    /// An idle thread would keep the class loader of an application that has closed its embedded node.
    private static final int IDLE_SECONDS = 1;

    private final int threads;
    private final Duration stallMax;
    private final LongSupplier clock;
    private final ExecutorService supervised =
            new ThreadPoolExecutor(0, Integer.MAX_VALUE, IDLE_SECONDS, TimeUnit.SECONDS, new SynchronousQueue<>(), THREADS);
    private final ThreadPoolExecutor assistants;

    ObjectWorkers(int threads, Duration stallMax, LongSupplier clock) {
        this.clock = clock;
        this.threads = threads;
        this.stallMax = stallMax;
        assistants = pool(Math.max(1, threads - 1));
    }

    /// A pool that has no threads while it is idle.
    static ThreadPoolExecutor pool(int size) {
        ThreadPoolExecutor pool = new ThreadPoolExecutor(size, size, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), THREADS);
        pool.allowCoreThreadTimeOut(true);
        return pool;
    }

    long nanos() {
        return clock.getAsLong();
    }

    /// As [#supervise], for a task that is known to return.
    static <T> T runHere(Callable<T> task) throws ExecutionException {
        try {
            return task.call();
        } catch (Exception | Error e) {
            throw new ExecutionException(e);
        }
    }

    boolean isSerial() {
        return threads == 1;
    }

    /// Runs a task on another thread, and waits for it as long as `progress` keeps changing. It never interrupts the task, which might
    /// then throw what would pass for the result of an operation.
    ///
    /// @throws ExecutionException if it has thrown or stalled
    /// @throws CancellationException if the node closes first
    <T> T supervise(Callable<T> task, LongSupplier progress) throws ExecutionException {
        return supervise(task, progress, () -> false);
    }

    /// @param isBlocked whether the task still waits for code that changes nothing, which may take longer
    <T> T supervise(Callable<T> task, LongSupplier progress, BooleanSupplier isBlocked) throws ExecutionException {
        return await(task, progress, isBlocked, () -> stallMax);
    }

    /// As [#supervise], with a longer limit for a task that reads or writes a state of about `bytes`.
    <T> T superviseTransfer(Callable<T> task, LongSupplier progress, LongSupplier bytes) throws ExecutionException {
        long heapBytes = Runtime.getRuntime().maxMemory();
        return await(task, progress, () -> false,
                () -> stallMax.multipliedBy(1 + BLOCKED_FACTOR + Math.min(heapBytes, bytes.getAsLong()) / TRANSFER_BYTES_PER_STALL));
    }

    private <T> T await(Callable<T> task, LongSupplier progress, BooleanSupplier isBlocked, Supplier<Duration> limit)
            throws ExecutionException {
        Future<T> running;
        try {
            running = supervised.submit(task);
        } catch (RejectedExecutionException _) {
            throw closing();
        }
        long seen = progress.getAsLong();
        long blockedPollsLeft = BLOCKED_FACTOR * stallMax.dividedBy(POLL);
        for (long polls = 0; polls < limit.get().dividedBy(POLL) && !supervised.isShutdown(); polls++) {
            try {
                return Uninterruptibles.getUninterruptibly(running, POLL);
            } catch (TimeoutException _) {
                long now = progress.getAsLong();
                polls = now != seen || (isBlocked.getAsBoolean() && blockedPollsLeft-- > 0) ? -1 : polls;
                seen = now;
            }
        }
        if (supervised.isShutdown()) {
            throw closing();
        }
        throw new ExecutionException(new TimeoutException("it has not returned within " + limit.get().toMillis() + " ms"));
    }

    private static CancellationException closing() {
        return new CancellationException("the node is closing");
    }

    /// Applies `action` to all items, in parallel. The caller begins at once, so short actions do not wait for a thread to wake up.
    <T> void runAll(List<T> items, Consumer<T> action) {
        AtomicInteger next = new AtomicInteger();
        CountDownLatch left = new CountDownLatch(items.size());
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        Runnable work = () -> {
            for (int i = next.getAndIncrement(); i < items.size(); i = next.getAndIncrement()) {
                try {
                    action.accept(items.get(i));
                } catch (RuntimeException | Error e) {
                    failure.compareAndSet(null, e);
                } finally {
                    left.countDown();
                }
            }
        };
        for (int i = 1; i < Math.min(threads, items.size()); i++) {
            assistants.execute(work);
        }
        work.run();
        // If code that never returns keeps the assistants, their queue would keep the items of all later waves.
        assistants.getQueue().removeIf(work::equals);
        Uninterruptibles.awaitUninterruptibly(left);
        if (failure.get() != null) {
            Throwables.throwIfUnchecked(Objects.requireNonNull(failure.get()));
        }
    }

    /// Ends all waits. Idle assistants end by themselves.
    void close() {
        supervised.shutdown();
    }
}
