package io.leasehold.tools.types;

import java.util.function.LongConsumer;

/// Lifts the capacity of a queue while a restore fills the queue beyond it. A dumped queue can hold more than its capacity if the capacity
/// was lowered, or if consumers had not acknowledged some elements. Thread-safe.
final class BoundOverride implements AutoCloseable {
    private final long capacity;
    private final long unbounded;
    private final LongConsumer setCapacity;
    private long taken;

    BoundOverride(long capacity, long unbounded, LongConsumer setCapacity) {
        this.capacity = capacity;
        this.unbounded = unbounded;
        this.setCapacity = setCapacity;
    }

    /// Comes before so many elements are added.
    synchronized void take(int count) {
        if (taken <= capacity && taken + count > capacity) {
            setCapacity.accept(unbounded);
        }
        taken += count;
    }

    @Override
    public synchronized void close() {
        if (taken > capacity) {
            setCapacity.accept(capacity);
        }
    }
}
