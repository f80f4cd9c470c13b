package io.leasehold.trials.turnover;

import com.google.common.collect.Maps;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// A thread that repeats a step until it is stopped or the step fails. Thread-safe.
final class Pacer {
    /// Leaves processor time to the nodes, which share the machine.
    private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(2);
    private static final int PROGRESS_STEPS = 30;
    private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(2);

    private final AtomicLong steps = new AtomicLong();
    private final AtomicLong slowestNanos = new AtomicLong();
    private final AtomicBoolean isPaused = new AtomicBoolean();
    private final CompletableFuture<Void> ended;

    Pacer(Runnable step) {
        ended = CompletableFuture.runAsync(() -> {
            while (!isPaused.get()) {
                long startNanos = System.nanoTime();
                step.run();
                slowestNanos.accumulateAndGet(System.nanoTime() - startNanos, Math::max);
                steps.incrementAndGet();
                LockSupport.parkNanos(PAUSE_NANOS);
            }
        }, Thread.ofPlatform().daemon()::start);
    }

    /// Waits until each has made further steps, and describes all steps since the last call.
    ///
    /// @throws java.util.concurrent.CompletionException if a step has failed
    static String awaitProgress(List<Pacer> pacers) {
        Map<Pacer, Long> goals = Maps.toMap(pacers, pacer -> pacer.steps.get() + PROGRESS_STEPS);
        goals.forEach((pacer, goal) -> Await.until(PROGRESS_TIMEOUT, "the load goes on",
                () -> pacer.ended.isDone() || pacer.steps.get() >= goal));
        pacers.stream().filter(pacer -> pacer.ended.isDone()).forEach(Pacer::stop);
        long slowest = pacers.stream().mapToLong(pacer -> pacer.slowestNanos.getAndSet(0)).max().orElseThrow();
        return pacers.stream().mapToLong(pacer -> pacer.steps.getAndSet(0)).sum() + " steps, the slowest "
                + TimeUnit.NANOSECONDS.toMillis(slowest) + " ms";
    }

    /// Waits for the last step.
    ///
    /// @throws java.util.concurrent.CompletionException if a step has failed
    void stop() {
        isPaused.set(true);
        ended.join();
    }
}
