package io.leasehold.trials.rehearsal;

import io.leasehold.structures.Codec;
import io.leasehold.structures.QueueBuilder;
import io.leasehold.structures.RemoteQueue;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicReference;

/// A queue to which nobody adds, and whose consumers wait all the time.
final class IdleQueueSubject extends Subject<IdleQueueSubject.Waiter> {
    /// Its first attempt is in doubt if it meets a fault.
    private static final long SETTLING_NANOS = 300_000_000;

    record Waiter(RemoteQueue<Long> queue, AtomicReference<CompletableFuture<?>> taking, Span span) implements AutoCloseable {
        @Override
        public void close() {
            Objects.requireNonNull(taking.get()).cancel(false);
            queue.close();
        }
    }

    IdleQueueSubject(Setting setting) {
        super(setting);
    }

    @Override
    Waiter open(User user) {
        QueueBuilder<Long> builder = user.client().queue(name, Codec.LONG).timeout(timeout);
        RemoteQueue<Long> queue = (replicas > 0 ? builder.replicas(replicas) : builder).open();
        return new Waiter(queue, new AtomicReference<CompletableFuture<?>>(queue.async().take()), new Span());
    }

    @Override
    void use(Waiter waiter, User user) {
        CompletableFuture<?> taking = Objects.requireNonNull(waiter.taking.get());
        if (!taking.isDone()) {
            return;
        }
        waiter.taking.set(waiter.queue.async().take());
        try {
            throw new AssertionError("a consumer has got " + taking.join() + ", which nobody has added");
        } catch (CompletionException e) {
            if (upheavals.isEmpty() && excuses.isFirstAndOnly(Harm.ONE_NODE_AWAY, waiter.span.begin + SETTLING_NANOS)) {
                throw new AssertionError("a waiting consumer has not outwaited the absence of one node", e);
            }
            throw e;
        }
    }

    @Override
    void checkAll(Waiter waiter, User user) {
        if (!waiter.queue.isEmpty()) {
            throw new AssertionError("the queue has elements that nobody has added");
        }
    }

    @Override
    String options() {
        return ", idle";
    }
}
