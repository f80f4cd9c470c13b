package io.leasehold.lease.internal.node.fabric;

import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.util.List;

/// Changes lease words atomically with respect to the clients' atomics.
public interface Swapper {
    /// Carries out all swaps, and tells each what it has observed.
    void swap(List<WordSwap> swaps);

    /// That of a device which the processor emulates.
    final class OfProcessor implements Swapper {
        private static final VarHandle WORD = ValueLayout.JAVA_LONG.varHandle();

        @Override
        public void swap(List<WordSwap> swaps) {
            for (int i = 0; i < swaps.size(); i++) {
                WordSwap swap = swaps.get(i);
                long offset = (long) swap.word() * Long.BYTES;
                swap.observed((long) WORD.compareAndExchange(swap.row().memory(), offset, swap.expected(), swap.desired()));
            }
        }
    }
}
