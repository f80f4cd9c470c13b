package io.leasehold.structures.internal.counter;

import io.leasehold.structures.internal.bytes.ReplicatedBytes;
import io.leasehold.structures.internal.handle.Calls;
import io.leasehold.structures.internal.handle.Share;

/// Where a counter's value is: in the memory that the handle changes itself, or behind a replicated log. Thread-safe.
public interface CounterStore extends Share.Store {
    long get();

    long getAndAdd(long delta);

    long compareAndExchange(long expected, long desired);

    /// The counter in a node's memory.
    record Direct(Calls<CounterEngine> calls) implements CounterStore {
        @Override
        public long get() {
            return calls.call(CounterEngine::get);
        }

        @Override
        public long getAndAdd(long delta) {
            return calls.call(counter -> counter.getAndAdd(delta));
        }

        @Override
        public long compareAndExchange(long expected, long desired) {
            return calls.call(counter -> counter.compareAndExchange(expected, desired));
        }

        @Override
        public void close() {
            calls.close();
        }
    }

    /// The counter as one word of replicated memory.
    record Replicated(ReplicatedBytes word) implements CounterStore {
        @Override
        public long get() {
            return word.readWord(0);
        }

        @Override
        public long getAndAdd(long delta) {
            return word.fetchAndAdd(0, delta);
        }

        @Override
        public long compareAndExchange(long expected, long desired) {
            return word.compareAndSwap(0, expected, desired);
        }

        @Override
        public void close() {
            word.close();
        }
    }
}
