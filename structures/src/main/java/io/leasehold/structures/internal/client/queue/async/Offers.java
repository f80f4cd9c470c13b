package io.leasehold.structures.internal.client.queue.async;

import io.leasehold.structures.internal.client.async.AsyncOperation;
import io.leasehold.structures.internal.client.queue.QueueStore;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;

/// Puts the elements of asynchronous operations, many in one step.
///
/// @param addAll puts elements until the queue is full, and returns whether all are in it
record Offers<E>(QueueStore<E> store, Predicate<List<E>> addAll) implements QueueEnd<Offers.Offer<E>> {
    /// @param isBulk whether it is an `addAll`, which has a step of its own
    record Offer<E>(AsyncOperation<Boolean> operation, List<E> elements, boolean isBulk) implements QueueEnd.Request {
        @Override
        public boolean joins(QueueEnd.Request before) {
            return !isBulk && before instanceof Offer<?> offer && !offer.isBulk;
        }

        @Override
        public void giveUp() {
            if (isBulk && !elements.isEmpty()) {
                operation.fail(new IllegalStateException("Queue full"));
            } else {
                operation.succeed(false);
            }
        }
    }

    @Override
    public boolean serve(List<Offer<E>> offers, boolean waits) {
        Offer<E> first = offers.getFirst();
        AtomicInteger published = new AtomicInteger();
        if (first.isBulk) {
            if (addAll.test(first.elements)) {
                first.operation.succeed(!first.elements.isEmpty());
            }
            return !first.operation.hasOutcome();
        }
        List<E> elements = new ArrayList<>(offers.size());
        offers.forEach(offer -> elements.add(offer.elements.getFirst()));
        try {
            return !store.put(elements, published, waits);
        } finally {
            offers.subList(0, published.get()).forEach(offer -> offer.operation.succeed(true));
        }
    }
}
