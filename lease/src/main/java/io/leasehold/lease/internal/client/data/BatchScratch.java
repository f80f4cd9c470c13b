package io.leasehold.lease.internal.client.data;

import io.leasehold.lease.internal.client.control.Connector;
import io.leasehold.rdma.MemoryRegion;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;

/// The chain of a batch and the registered memory that its bytes pass through; the memory grows and goes from one batch to the
/// next.
public final class BatchScratch {
    private static final long INITIAL_BYTES = 4096;
    private static final long ALIGNMENT = 64;
    /// More than this is not kept for the next batch.
    private static final long KEPT_BYTES = 4 << 20;
    private static final long BYTES_MAX = 1L << 30;

    public final WorkChain chain;
    private final Connector connector;
    private long used;

    BatchScratch(Connector connector, int number) {
        this.connector = connector;
        MemoryRegion region = connector.register(allocate(INITIAL_BYTES));
        chain = new WorkChain(number, 16, region, region.memory());
    }

    /// Memory that is freed when nobody refers to it any more. If it could be closed, whoever computes a check over a buffer in it would
    /// have to keep it open meanwhile, by two atomics each time.
    private static MemorySegment allocate(long bytes) {
        return Arena.ofAuto().allocate(bytes, ALIGNMENT);
    }

    /// Takes `lengthBytes` of the memory, aligned to 8.
    ///
    /// @return where they start
    public long take(long lengthBytes) {
        long at = used;
        long end = at + (lengthBytes + Long.BYTES - 1 & -Long.BYTES);
        if (end > chain.memory.byteSize()) {
            grow(end);
        }
        used = end;
        return at;
    }

    private void grow(long bytes) {
        if (bytes > BYTES_MAX) {
            throw new IllegalStateException("a batch moves at most " + BYTES_MAX + " bytes: execute it in parts");
        }
        // Doubling would waste up to 64 MiB behind one large value.
        long size = Math.min(BYTES_MAX, bytes > KEPT_BYTES ? Math.max(bytes + KEPT_BYTES / 4, 2 * chain.memory.byteSize())
                : Long.highestOneBit(Math.max(bytes, INITIAL_BYTES) - 1) << 1);
        replace(size);
    }

    private void replace(long size) {
        MemoryRegion region = connector.register(allocate(size));
        MemorySegment.copy(chain.memory, 0, region.memory(), 0, used);
        chain.region.close();
        chain.region = region;
        chain.memory = region.memory();
    }

    /// Forgets what was taken.
    public void clear() {
        used = 0;
        chain.clear();
        chain.setState(WorkChain.IDLE);
    }

    /// Makes it ready for the next batch.
    void tidy() {
        clear();
        if (chain.memory.byteSize() > KEPT_BYTES) {
            replace(INITIAL_BYTES);
        }
    }

    /// Gives the memory back; the chain is not on the way.
    void close() {
        chain.region.close();
    }
}
