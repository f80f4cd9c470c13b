package io.leasehold.structures;

import io.leasehold.structures.internal.client.queue.QueueStore;
import io.leasehold.structures.internal.client.queue.path.Taken;
import java.util.ArrayList;
import java.util.List;

/// Elements that one call has taken or claimed, and the queue that they came from. Not thread-safe.
final class Claims<E> {
    private final QueueStore.Taker<E> taker;
    private final List<Taken<E>> taken = new ArrayList<>();

    Claims(QueueStore<E> store) {
        taker = store.taker();
    }

    /// Adds up to `most` elements, also if it throws.
    ///
    /// @param waits whether to wait for an unreachable node
    /// @return whether nothing waited behind them
    boolean take(int most, boolean waits) {
        List<Taken<E>> more = new ArrayList<>();
        try {
            return taker.take(most, waits, more);
        } finally {
            taken.addAll(more);
        }
    }

    List<Taken<E>> taken() {
        return taken;
    }

    Delivery<E> delivery(Taken<E> element) {
        return new Delivery<>(element, taker.claimOn(element));
    }

    void acknowledge(List<Taken<E>> some) {
        if (!some.isEmpty()) {
            taker.acknowledge(some);
        }
    }

    /// Releases claimed elements. An element that cannot be decoded stays claimed until its claim lapses, since no consumer can use it.
    void release(List<Taken<E>> some) {
        some.stream().filter(element -> element.value() != null).forEach(element -> delivery(element).release());
    }
}
