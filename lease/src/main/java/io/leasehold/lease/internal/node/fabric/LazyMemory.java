package io.leasehold.lease.internal.node.fabric;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.rdma.internal.pages.SystemPages;
import io.leasehold.rdma.internal.shared.Threads;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.lang.invoke.VarHandle;
import java.time.Duration;
import java.util.Optional;

/// Gives a node memory whose pages it takes from the system while it already works. Taking all of them first costs half a second for each
/// GiB, and many times that on some virtual machines.
final class LazyMemory {
    private static final VarHandle WORD = ValueLayout.JAVA_LONG.varHandle();
    /// These make 64 MiB a second, which takes a thirtieth of a core.
    private static final long STEP_BYTES = 4 << 20;
    private static final Duration STEP_PAUSE = Duration.ofMillis(60);

    private LazyMemory() {
    }

    /// Returns zeroed memory that begins at a page and ends with `arena`; nothing if the system does not give it so.
    static Optional<MemorySegment> allocate(long bytes, Arena arena) {
        Optional<MemorySegment> memory = SystemPages.reserve(bytes, arena);
        memory.ifPresent(all -> Threads.daemon("leasehold-memory").start(() -> takeInSteps(all)));
        return memory;
    }

    private static void takeInSteps(MemorySegment memory) {
        try {
            for (long from = 0; from < memory.byteSize(); from += STEP_BYTES) {
                take(memory.asSlice(from, Math.min(STEP_BYTES, memory.byteSize() - from)));
                Uninterruptibles.sleepUninterruptibly(STEP_PAUSE);
            }
        } catch (IllegalStateException _) {
            // The node has closed.
        }
    }

    /// Only a write takes a page, and only an atomic one leaves alone what other threads write there.
    static void take(MemorySegment pages) {
        for (long at = 0; at + Long.BYTES <= pages.byteSize(); at += SystemPages.PAGE_BYTES) {
            long _ = (long) WORD.getAndAdd(pages, at, 0L);
        }
    }
}
