package io.leasehold.structures.internal.client.counter;

import io.leasehold.structures.internal.client.bytes.ReplicatedBytes;
import io.leasehold.structures.internal.client.handle.Share;
import java.util.OptionalLong;

/// Hides where a counter's value is: in the memory of a node, or behind a replicated log. Thread-safe.
public interface CounterStore extends Share.Store {
    long read();

    /// Returns the value before, as [#compareAndSwap] does.
    long fetchAndAdd(long addend);

    long compareAndSwap(long expected, long desired);

    /// Sets the value in one step, and returns what it was. It does nothing and returns nothing if that takes a READ and a CAS.
    default OptionalLong trySwap(long desired) {
        return OptionalLong.empty();
    }

    /// The first word of replicated memory.
    record Replicated(ReplicatedBytes bytes) implements CounterStore {
        @Override
        public long read() {
            return bytes.readWord(0);
        }

        @Override
        public long fetchAndAdd(long addend) {
            return bytes.fetchAndAdd(0, addend);
        }

        @Override
        public long compareAndSwap(long expected, long desired) {
            return bytes.compareAndSwap(0, expected, desired);
        }

        @Override
        public void close() {
            bytes.close();
        }
    }
}
