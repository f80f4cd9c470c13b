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
import java.util.function.LongSupplier;

/// Gives a node memory whose pages it takes from the system while it already works. Taking all of them first costs half a second for each
/// GiB, and many times that on some virtual machines.
final class LazyMemory {
    private static final VarHandle WORD = ValueLayout.JAVA_LONG.varHandle();
    private static final long STEP_BYTES = 4 << 20;
    /// A pause is so many times as long as its step, within these bounds. The thread thus yields to a busy node.
    private static final int PAUSES_PER_STEP = 30;
    private static final long PAUSE_NANOS_MIN = Duration.ofMillis(60).toNanos();
    private static final long PAUSE_NANOS_MAX = Duration.ofSeconds(1).toNanos();

    private LazyMemory() {
    }

    /// Returns zeroed memory that begins at a page and ends with `arena`; nothing if the system does not give it so.
    static Optional<MemorySegment> allocate(long bytes, Arena arena, LongSupplier clock) {
        Optional<MemorySegment> memory = SystemPages.reserve(bytes, arena);
        memory.ifPresent(all -> Threads.daemon("leasehold-memory").start(() -> takeInSteps(all, clock)));
        return memory;
    }

    private static void takeInSteps(MemorySegment memory, LongSupplier clock) {
        try {
            for (long from = 0; from < memory.byteSize(); from += STEP_BYTES) {
                long startNanos = clock.getAsLong();
                take(memory.asSlice(from, Math.min(STEP_BYTES, memory.byteSize() - from)));
                long pauseNanos = Math.clamp(PAUSES_PER_STEP * (clock.getAsLong() - startNanos), PAUSE_NANOS_MIN, PAUSE_NANOS_MAX);
                Uninterruptibles.sleepUninterruptibly(Duration.ofNanos(pauseNanos));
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
