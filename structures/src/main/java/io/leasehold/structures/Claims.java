package io.leasehold.structures;

import io.leasehold.structures.internal.handle.Calls;
import io.leasehold.structures.internal.handle.Handle;
import io.leasehold.structures.internal.queue.QueueEngine;
import io.leasehold.structures.internal.queue.Taken;
import java.util.ArrayList;
import java.util.List;

/// Elements that one call has taken or claimed, and the queue that they came from. Not thread-safe.
final class Claims<E> {
    private final Calls<QueueEngine<E>> calls;
    private final List<Taken<E>> taken = new ArrayList<>();
    private Handle<QueueEngine<E>> source;

    Claims(Calls<QueueEngine<E>> calls) {
        this.calls = calls;
        source = calls.handle();
    }

    /// Adds up to `most` elements, also if it throws.
    ///
    /// @param waits whether to wait for an unreachable node
    /// @return whether nothing waited behind them
    boolean take(int most, boolean waits) {
        List<Taken<E>> more = new ArrayList<>();
        try {
            // Once it has elements, it must not move on to a re-created queue.
            return (taken.isEmpty() ? calls : source).onHandle(handle -> {
                source = handle;
                return handle.call(waits, queue -> queue.take(most, more));
            });
        } finally {
            taken.addAll(more);
        }
    }

    List<Taken<E>> taken() {
        return taken;
    }

    Delivery<E> delivery(Taken<E> element) {
        return new Delivery<>(element.get(), element.inQueue(), source);
    }

    void acknowledge(List<Taken<E>> some) {
        if (!some.isEmpty()) {
            source.run(queue -> queue.scan().takeAll(some.stream().map(Taken::inQueue).toList()));
        }
    }

    /// Gives back what was claimed. What cannot be decoded comes back by itself, later: no consumer can use it sooner.
    void release(List<Taken<E>> some) {
        some.stream().filter(element -> element.value() != null).forEach(element -> delivery(element).release());
    }
}
