package io.leasehold.lease.internal.node.memory;

import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;

/// Changes words of the node's memory atomically with respect to the clients' atomics. Thread-safe.
public interface Atomics {
    boolean compareAndSet(long offset, long expected, long desired);

    void add(long offset, long addend);

    /// How many of them take too little time to delay the control thread.
    int quickCount();

    /// The atomics of a device that the processor emulates.
    record OfProcessor(MemorySegment memory) implements Atomics {
        private static final VarHandle WORD = ValueLayout.JAVA_LONG.varHandle();

        @Override
        public boolean compareAndSet(long offset, long expected, long desired) {
            return WORD.compareAndSet(memory, offset, expected, desired);
        }

        @Override
        public void add(long offset, long addend) {
            long _ = (long) WORD.getAndAdd(memory, offset, addend);
        }

        @Override
        public int quickCount() {
            return Integer.MAX_VALUE;
        }
    }
}
