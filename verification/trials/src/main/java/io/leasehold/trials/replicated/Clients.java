package io.leasehold.trials.replicated;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.rig.TestCluster;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// The threads that work during one round.
final class Clients implements AutoCloseable {
    /// Leaves processor time to the nodes, and keeps the histories short.
    private static final Duration PACE = Duration.ofMillis(20);

    private final AtomicLongArray acknowledged;
    private final List<Thread> threads;
    private volatile boolean isOver;
    private volatile @Nullable Throwable failure;

    Clients(List<Workload.Step> steps) {
        acknowledged = new AtomicLongArray(steps.size());
        threads = IntStream.range(0, steps.size())
                .mapToObj(client -> Thread.ofPlatform().daemon().name("client-" + client).start(() -> work(client, steps.get(client))))
                .toList();
    }

    private void work(int client, Workload.Step step) {
        try {
            while (!isOver) {
                acknowledged.addAndGet(client, step.take() ? 1 : 0);
                LockSupport.parkNanos(PACE.toNanos());
            }
        } catch (RuntimeException | AssertionError e) {
            failure = e;
        }
    }

    /// Waits until each client has had so many further operations acknowledged.
    void awaitProgress(int operations) {
        long[] before = IntStream.range(0, threads.size()).mapToLong(acknowledged::get).toArray();
        for (int client = 0; client < before.length; client++) {
            int which = client;
            Await.until(TestCluster.LONG, "client " + which + " goes on",
                    () -> failure != null || acknowledged.get(which) >= before[which] + operations);
        }
        requireNoFailure();
    }

    /// Lets each client finish its operation.
    void finish() {
        close();
        for (Thread thread : threads) {
            Uninterruptibles.joinUninterruptibly(thread, TestCluster.LONG.multipliedBy(2));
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
