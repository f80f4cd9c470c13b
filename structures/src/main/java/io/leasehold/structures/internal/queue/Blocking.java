package io.leasehold.structures.internal.queue;

import com.google.common.collect.Comparators;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.structures.internal.async.Waiters;
import io.leasehold.structures.internal.handle.Calls;
import io.leasehold.structures.internal.handle.Outage;
import io.leasehold.structures.internal.memory.Backoff;
import io.leasehold.structures.internal.memory.Durations;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.leased.HeapMemory;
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

/// The calls of one handle that wait for an element, or those that wait for room. Thread-safe.
///
/// The first caller polls for a moment. Then all park, and one watch at the node stands in for them. An unreachable node only prolongs
/// the wait.
public final class Blocking<E> {
    /// A watch is renewed after this time, which bounds the harm of one that the node has lost.
    private static final Duration WATCH_MAX = Duration.ofSeconds(20);
    /// Room can also come from a claim that the watched slot does not show.
    private static final Duration ROOM_WATCH_MAX = Duration.ofSeconds(2);
    /// A released element changes a word of the root, which in a cluster may lie on another node than the watched slot.
    private static final Duration SPREAD_CLAIMS_WATCH_MAX = Duration.ofMillis(100);
    /// Without a watch at the node, one caller polls so often.
    private static final long POLL_NANOS = 1_000_000;

    private final Calls<QueueEngine<E>> calls;
    private final Function<QueueEngine<E>, Map<Long, Long>> words;
    private final Duration watchMax;
    private final long outageNanosMax;
    private final Waiters waiters = new Waiters(this::watch);

    private Blocking(Calls<QueueEngine<E>> calls, Function<QueueEngine<E>, Map<Long, Long>> words, Duration watchMax, long outageNanosMax) {
        this.calls = calls;
        this.words = words;
        this.watchMax = watchMax;
        this.outageNanosMax = outageNanosMax;
    }

    /// For consumers, who wait out any outage.
    public static <E> Blocking<E> forElements(Calls<QueueEngine<E>> calls) {
        QueueEngine<E> queue = calls.handle().engine();
        Duration watchMax = queue.shape().isAcknowledged() && queue.memory().isSpread() ? SPREAD_CLAIMS_WATCH_MAX : WATCH_MAX;
        if (queue.shape().isAcknowledged()) {
            // Only a consumer that polls notices that a claim has lapsed.
            watchMax = Comparators.min(watchMax, Duration.ofNanos(queue.shape().visibilityNanos() / 4));
        }
        return new Blocking<>(calls, QueueEngine::vacancy, watchMax, Long.MAX_VALUE);
    }

    /// For producers, who fail when an outage has lasted for `timeout`.
    public static <E> Blocking<E> forRoom(Calls<QueueEngine<E>> calls, Duration timeout) {
        return new Blocking<>(calls, QueueEngine::front, ROOM_WATCH_MAX, Durations.nanos(timeout));
    }

    private CompletableFuture<?> watch() {
        QueueEngine<E> queue = calls.handle().engine();
        Map<Long, Long> watched = words.apply(queue);
        CompletableFuture<Boolean> change = !watched.isEmpty() && queue.memory() instanceof HeapMemory memory
                ? memory.awaitChange(watched, watchMax) : null;
        return change != null ? change : Waiters.pause(queue.memory().isConnected() ? POLL_NANOS : Waiters.RETRY_NANOS);
    }

    /// Where asynchronous calls park; `null` if they have to poll.
    public @Nullable Waiters waiters() {
        return calls.handle().hasSession() ? waiters : null;
    }

    /// Returns `attempt` for one call that may wait `timeoutNanos`: it returns `null` instead of reporting an outage, as long as the
    /// call may go on waiting.
    public <T> Supplier<@Nullable T> throughOutages(long timeoutNanos, Supplier<@Nullable T> attempt) {
        LongSupplier clock = calls.handle().engine().memory().clock();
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
                if (!Outage.isCauseOf(e) || !calls.handle().hasSession() || nowNanos - beginNanos >= timeoutNanos
                        || nowNanos - sinceNanos >= outageNanosMax) {
                    throw e;
                }
                return null;
            }
        };
    }

    /// Tries until there is a result, the time is over, or the thread is interrupted; at least once.
    public <T> @Nullable T await(long timeoutNanos, Supplier<@Nullable T> attempt) throws InterruptedException {
        Memory memory = calls.handle().engine().memory();
        long beginNanos = memory.clock().getAsLong();
        Supplier<@Nullable T> tolerant = throughOutages(timeoutNanos, attempt);
        Backoff backoff = new Backoff(memory);
        boolean hasParked = false;
        try {
            while (true) {
                if (Thread.interrupted()) {
                    throw new InterruptedException("interrupted while waiting for a queue");
                }
                boolean isLast = memory.clock().getAsLong() - beginNanos >= timeoutNanos;
                T answer = tolerant.get();
                if (answer != null || isLast) {
                    return answer;
                }
                long leftNanos = timeoutNanos - (memory.clock().getAsLong() - beginNanos);
                if (waiters() != null && (hasParked || backoff.hasSpun() || !waiters.isEmpty())) {
                    hasParked = true;
                    park(leftNanos);
                } else {
                    backoff.pause(leftNanos);
                }
            }
        } finally {
            if (hasParked) {
                waiters.leave();
            }
        }
    }

    private void park(long nanos) throws InterruptedException {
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
        waiters.wakeAll();
    }
}
