package io.leasehold.structures.internal.client.queue;

import com.google.common.collect.Comparators;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.internal.client.async.Waiters;
import io.leasehold.structures.internal.client.handle.EngineRunner;
import io.leasehold.structures.internal.client.memory.HeapMemory;
import io.leasehold.structures.internal.retry.Backoff;
import io.leasehold.structures.internal.retry.Durations;
import io.leasehold.structures.internal.retry.Retry;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Runs the calls of one handle that wait for an element, or those that wait for room. Thread-safe.
///
/// The first caller polls for a moment. Then all park, and one watch at the node stands in for them. An unreachable node only prolongs
/// the wait.
///
/// @param backoffs paces the attempts of a caller before it parks; `null` if it parks at once
/// @param waiters where callers park, also asynchronous ones; `null` if they have to poll
public record Blocking(LongSupplier clock, @Nullable Supplier<Backoff> backoffs, @Nullable Waiters waiters, long outageNanosMax) {
    /// A watch is renewed after this time, which bounds the harm of one that the node has lost.
    private static final Duration WATCH_MAX = Duration.ofSeconds(20);
    /// Room can also come from a claim that the watched slot does not show.
    private static final Duration ROOM_WATCH_MAX = Duration.ofSeconds(2);
    /// A released element changes a word of the root, which in a cluster may lie on another node than the watched slot.
    private static final Duration SPREAD_CLAIMS_WATCH_MAX = Duration.ofMillis(100);
    /// Without a watch at the node, one caller polls so often.
    private static final long POLL_NANOS = 1_000_000;

    /// For a queue whose attempts are too costly to poll with.
    public static Blocking parking(LongSupplier clock, Supplier<CompletableFuture<?>> watches, long outageNanosMax) {
        return new Blocking(clock, null, new Waiters(watches), outageNanosMax);
    }

    private static <E> Blocking polling(EngineRunner<QueueEngine<E>> calls, Function<QueueEngine<E>, Map<Long, Long>> words,
            Function<QueueEngine<E>, Duration> watchMax, long outageNanosMax) {
        Waiters waiters = calls.handle().hasSession() ? new Waiters(() -> watch(calls.handle().engine(), words, watchMax)) : null;
        return new Blocking(calls.handle().engine().memory().clock(), () -> new Backoff(calls.handle().engine().memory()), waiters,
                outageNanosMax);
    }

    /// For consumers, who wait out any outage.
    static <E> Blocking forElements(EngineRunner<QueueEngine<E>> calls) {
        return polling(calls, queue -> queue.path().vacancy(), Blocking::watchMaxOfConsumers, Long.MAX_VALUE);
    }

    private static Duration watchMaxOfConsumers(QueueEngine<?> queue) {
        Duration watchMax = queue.shape().isAcknowledged() && queue.memory().isSpread() ? SPREAD_CLAIMS_WATCH_MAX : WATCH_MAX;
        if (queue.shape().isAcknowledged()) {
            // Only a consumer that polls notices that a claim has lapsed.
            watchMax = Comparators.min(watchMax, Duration.ofNanos(queue.shape().visibilityNanos() / 4));
        }
        return watchMax;
    }

    /// For producers, who fail when an outage has lasted for `timeout`.
    static <E> Blocking forRoom(EngineRunner<QueueEngine<E>> calls, Duration timeout) {
        return polling(calls, queue -> queue.path().front(), _ -> ROOM_WATCH_MAX, Durations.nanos(timeout));
    }

    private static <E> CompletableFuture<?> watch(QueueEngine<E> queue, Function<QueueEngine<E>, Map<Long, Long>> words,
            Function<QueueEngine<E>, Duration> watchMax) {
        Map<Long, Long> watched = words.apply(queue);
        CompletableFuture<Boolean> change = !watched.isEmpty() && queue.memory() instanceof HeapMemory memory
                ? memory.awaitChange(watched, watchMax.apply(queue)) : null;
        return change != null ? change : Waiters.pause(queue.memory().isConnected() ? POLL_NANOS : Waiters.RETRY_NANOS);
    }

    /// Returns `attempt` for one call that may wait `timeoutNanos`: it returns `null` instead of reporting an outage, as long as the
    /// call may go on waiting.
    public <T> Supplier<@Nullable T> throughOutages(long timeoutNanos, Supplier<@Nullable T> attempt) {
        long beginNanos = clock.getAsLong();
        AtomicReference<@Nullable Long> outageNanos = new AtomicReference<>();
        return () -> {
            try {
                T answer = attempt.get();
                outageNanos.set(null);
                return answer;
            } catch (NodeUnavailableException e) {
                long nowNanos = clock.getAsLong();
                long sinceNanos = Objects.requireNonNullElse(outageNanos.compareAndExchange(null, nowNanos), nowNanos);
                if (!Retry.isOutage(e) || waiters == null || nowNanos - beginNanos >= timeoutNanos
                        || nowNanos - sinceNanos >= outageNanosMax) {
                    throw e;
                }
                return null;
            }
        };
    }

    /// Tries until there is a result, the time is over, or the thread is interrupted; at least once.
    public <T> @Nullable T await(long timeoutNanos, Supplier<@Nullable T> attempt) throws InterruptedException {
        long beginNanos = clock.getAsLong();
        Supplier<@Nullable T> tolerant = throughOutages(timeoutNanos, attempt);
        Backoff backoff = backoffs == null ? null : backoffs.get();
        boolean hasParked = false;
        try {
            while (true) {
                if (Thread.interrupted()) {
                    throw new InterruptedException("interrupted while waiting for a queue");
                }
                boolean isLast = clock.getAsLong() - beginNanos >= timeoutNanos;
                T answer = tolerant.get();
                if (answer != null || isLast) {
                    return answer;
                }
                long leftNanos = timeoutNanos - (clock.getAsLong() - beginNanos);
                if (waiters != null && (hasParked || backoff == null || backoff.hasSpun() || !waiters.isEmpty())) {
                    hasParked = true;
                    park(waiters, leftNanos);
                } else {
                    Objects.requireNonNull(backoff).pause(leftNanos);
                }
            }
        } finally {
            if (hasParked && waiters != null) {
                waiters.leave();
            }
        }
    }

    private static void park(Waiters waiters, long nanos) throws InterruptedException {
        CompletableFuture<?> turn = waiters.enqueue(nanos);
        try {
            turn.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("a turn never fails", e);
        } finally {
            turn.cancel(false);
        }
    }

    /// Wakes all callers, so that they find the handle closed.
    public void close() {
        if (waiters != null) {
            waiters.wakeAll();
        }
    }
}
