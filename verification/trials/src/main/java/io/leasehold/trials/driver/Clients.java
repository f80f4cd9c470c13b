package io.leasehold.trials.driver;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Threads that each repeat a step, until they are stopped or it fails. For one thread.
public final class Clients implements AutoCloseable {
    private final Duration pace;
    private final Duration hang;
    private final AtomicLongArray acknowledged;
    private final List<Thread> threads;
    private volatile boolean isOver;
    private volatile @Nullable Throwable failure;

    /// @param steps each returns whether its operation was acknowledged
    /// @param pace the pause after a step, which leaves processor time to the nodes
    public Clients(List<BooleanSupplier> steps, Duration pace, Duration hang) {
        this.pace = pace;
        this.hang = hang;
        acknowledged = new AtomicLongArray(steps.size());
        threads = IntStream.range(0, steps.size())
                .mapToObj(client -> Thread.ofPlatform().daemon().name("client-" + client).start(() -> work(client, steps.get(client))))
                .toList();
    }

    private void work(int client, BooleanSupplier step) {
        try {
            while (!isOver) {
                acknowledged.addAndGet(client, step.getAsBoolean() ? 1 : 0);
                LockSupport.parkNanos(pace.toNanos());
            }
        } catch (RuntimeException | AssertionError e) {
            failure = e;
        }
    }

    /// Waits until each client has had so many further operations acknowledged.
    public void awaitProgress(int operations) {
        long[] before = IntStream.range(0, threads.size()).mapToLong(acknowledged::get).toArray();
        for (int client = 0; client < before.length; client++) {
            int which = client;
            Await.until(hang, "client " + which + " goes on",
                    () -> failure != null || acknowledged.get(which) >= before[which] + operations);
        }
        requireNoFailure();
    }

    /// Lets each client finish its operation.
    public void finish() {
        close();
        for (Thread thread : threads) {
            Uninterruptibles.joinUninterruptibly(thread, hang.multipliedBy(2));
            if (thread.isAlive()) {
                throw new AssertionError(thread.getName() + " has outlasted its timeout at " + List.of(thread.getStackTrace()));
            }
        }
        requireNoFailure();
    }

    private void requireNoFailure() {
        Throwable cause = failure;
        if (cause != null) {
            throw new AssertionError("a client failed: " + cause, cause);
        }
    }

    @Override
    public void close() {
        isOver = true;
    }
}
