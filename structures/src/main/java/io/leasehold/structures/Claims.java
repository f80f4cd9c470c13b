package io.leasehold.structures;

import io.leasehold.structures.internal.client.queue.QueueStore;
import io.leasehold.structures.internal.client.queue.path.Taken;
import io.leasehold.structures.internal.retry.Begun;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Elements that one call has taken or claimed, and the queue that they came from. Not thread-safe.
final class Claims<E> {
    private final QueueStore.Taker<E> taker;
    private final List<Taken<E>> taken = new ArrayList<>();
    private boolean isLast;

    Claims(QueueStore<E> store) {
        this(store, 0);
    }

    /// @param waitNanos how long the caller is going to wait for an element
    Claims(QueueStore<E> store, long waitNanos) {
        taker = store.taker(waitNanos);
    }

    /// As after a take from an empty queue.
    static <E> Claims<E> none(QueueStore<E> store) {
        Claims<E> none = new Claims<>(store);
        none.isLast = true;
        return none;
    }

    /// Adds up to `most` elements, also if it throws.
    ///
    /// @param waits whether to wait for an unreachable node
    void take(int most, boolean waits) {
        List<Taken<E>> more = new ArrayList<>();
        try {
            isLast = taker.take(most, waits, more);
        } finally {
            taken.addAll(more);
        }
    }

    /// Begins the first [#take] on this thread; `null` if it has sent nothing.
    @Nullable Begun<Claims<E>> beginTake(int most) {
        return Begun.then(taker.beginTake(most, taken), last -> {
            isLast = last;
            return this;
        });
    }

    /// Whether nothing waited behind the elements of the last take.
    boolean isLast() {
        return isLast;
    }

    QueueStore.Claim claimOn(Taken<E> element) {
        return taker.claimOn(element);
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
