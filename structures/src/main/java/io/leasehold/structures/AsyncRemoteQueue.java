package io.leasehold.structures;

import io.leasehold.structures.internal.client.async.AsyncWorkers;
import io.leasehold.structures.internal.client.queue.Blocking;
import io.leasehold.structures.internal.client.queue.path.Taken;
import io.leasehold.structures.internal.retry.Durations;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A [RemoteQueue] whose methods return at once and answer by a future.
///
/// Operations are carried out by a bounded number of virtual threads; those that wait for elements or room hold none meanwhile.
/// Operations that are pending together happen in any order. Thread-safe.
///
/// If `cancel` returns `true`, the operation has put, taken or received no element, and never will. If a waiting operation has a
/// request in flight, `cancel` waits up to a second for the response. After `false`, the future tells the outcome: the result of that
/// request, or cancellation if the operation would have gone on waiting. Cancelling a dependent stage does not reach the operation.
///
/// `orTimeout`, `completeOnTimeout`, `complete` and `completeExceptionally` withdraw an operation too, and never block. If a request
/// that takes elements is in flight, they yield to its result, so that no element is lost. A put in flight may still take effect.
///
/// @param <E> the elements
public final class AsyncRemoteQueue<E> {
    private final RemoteQueue<E> queue;
    private final AsyncWorkers workers;

    AsyncRemoteQueue(RemoteQueue<E> queue, AsyncWorkers workers) {
        this.queue = queue;
        this.workers = workers;
    }

    /// As [RemoteQueue#offer(Object)].
    public CompletableFuture<Boolean> offer(E element) {
        return workers.run(() -> queue.offer(element));
    }

    /// As [RemoteQueue#put(Object)].
    public CompletableFuture<Boolean> put(E element) {
        return offer(element, Duration.ofNanos(Long.MAX_VALUE));
    }

    /// As [RemoteQueue#offer(Object, long, java.util.concurrent.TimeUnit)].
    public CompletableFuture<Boolean> offer(E element, Duration timeout) {
        long nanos = Durations.nanos(timeout);
        Blocking producers = queue.producers();
        return workers.write(producers.throughOutages(nanos, () -> queue.tryOffer(element, nanos == 0)), nanos, Boolean.FALSE,
                producers.waiters());
    }

    /// As [RemoteQueue#addAll(Collection)].
    public CompletableFuture<Boolean> addAll(Collection<? extends E> elements) {
        List<E> copy = List.copyOf(elements);
        return workers.run(() -> queue.addAll(copy));
    }

    /// As [RemoteQueue#poll()].
    public CompletableFuture<@Nullable E> poll() {
        return poll(Duration.ZERO);
    }

    /// As [RemoteQueue#take()].
    public CompletableFuture<@Nullable E> take() {
        return poll(Duration.ofNanos(Long.MAX_VALUE));
    }

    /// As [RemoteQueue#poll(long, java.util.concurrent.TimeUnit)].
    public CompletableFuture<@Nullable E> poll(Duration timeout) {
        if (queue.isAcknowledged()) {
            return pollClaimed(timeout);
        }
        return await(() -> queue.poll(!timeout.isPositive()), timeout, this::takeBack);
    }

    private <T> CompletableFuture<@Nullable T> await(Supplier<@Nullable T> attempt, Duration timeout, Consumer<@Nullable T> undelivered) {
        long nanos = Durations.nanos(timeout);
        Blocking consumers = queue.consumers();
        return workers.<@Nullable T>attempt(consumers.throughOutages(nanos, attempt), nanos, null, undelivered, consumers.waiters());
    }

    /// Acknowledges when the future has the element: until then it comes back if anything happens.
    private CompletableFuture<@Nullable E> pollClaimed(Duration timeout) {
        AtomicReference<@Nullable Delivery<E>> claimed = new AtomicReference<>();
        CompletableFuture<@Nullable E> future = await(() -> {
            Delivery<E> delivery = queue.receive(!timeout.isPositive());
            claimed.set(delivery);
            return delivery == null ? null : delivery.value();
        }, timeout, element -> Objects.requireNonNull(claimed.get()).release());
        future.thenAccept(element -> {
            if (element != null) {
                Objects.requireNonNull(claimed.get()).acknowledge();
            }
        });
        return future;
    }

    private void takeBack(@Nullable E element) {
        if (element != null) {
            queue.takeBack(element);
        }
    }

    /// As [RemoteQueue#drainTo(Collection, int)], to a list.
    public CompletableFuture<List<E>> drain(int most) {
        if (queue.isAcknowledged()) {
            return drainClaimed(most);
        }
        return workers.attempt(() -> {
            List<E> drained = new ArrayList<>();
            try {
                queue.drainTo(drained, most);
            } catch (RuntimeException e) {
                // A failed future cannot deliver the elements that were taken before the failure.
                drained.forEach(queue::takeBack);
                throw e;
            }
            return drained;
        }, 0, List.of(), drained -> drained.forEach(queue::takeBack));
    }

    private CompletableFuture<List<E>> drainClaimed(int most) {
        Claims<E> claims = queue.newClaims();
        List<Taken<E>> claimed = claims.taken();
        CompletableFuture<List<E>> future = workers.attempt(() -> {
            boolean isEmpty = false;
            while (!isEmpty && claimed.size() < most) {
                isEmpty = claims.take(most - claimed.size(), true);
            }
            return claimed.stream().map(Taken::get).toList();
        }, 0, List.of(), drained -> claims.release(claimed));
        future.thenAccept(drained -> claims.acknowledge(claimed));
        return future;
    }

    /// As [RemoteQueue#receive(Duration)].
    public CompletableFuture<@Nullable Delivery<E>> receive(Duration timeout) {
        return await(() -> queue.receive(!timeout.isPositive()), timeout, delivery -> {
            if (delivery != null) {
                delivery.release();
            }
        });
    }
}
