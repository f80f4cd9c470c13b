package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.internal.node.memory.Atomics;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.RdmaException;
import java.lang.foreign.MemorySegment;
import java.util.LinkedHashMap;
import java.util.SequencedMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// The atomics of a card, which knows nothing of the processor's. They go through a loopback queue pair that the control thread does not
/// use, since that thread may be waiting for the caller.
///
/// It keeps the pieces of memory registered that it has used last. All memory at once would count twice against the limit on locked memory.
final class CardAtomics implements Atomics, AutoCloseable {
    private static final int QUICK_COUNT = 128;
    private static final long PIECE_BYTES = 1 << 20;
    private static final int PIECES_MAX = 512;

    private final LoopBack loopBack;
    private final MemorySegment memory;
    private final int piecesMax;
    private final ReentrantLock lock = new ReentrantLock();
    /// By their offsets, the one that was used last at the end.
    private final SequencedMap<Long, MemoryRegion> pieces = new LinkedHashMap<>(16, 0.75f, true);

    /// @param spareBytes the most that it may keep registered
    CardAtomics(LoopBack loopBack, MemorySegment memory, long spareBytes) {
        this.loopBack = loopBack;
        this.memory = memory;
        piecesMax = Math.clamp(spareBytes / PIECE_BYTES, 0, PIECES_MAX);
    }

    @Override
    public boolean compareAndSet(long offset, long expected, long desired) {
        lock.lock();
        try {
            MemoryRegion piece = pieceWith(offset);
            return expected == (piece != null ? loopBack.compareAndSwap(piece, offset % PIECE_BYTES, expected, desired)
                    : loopBack.compareAndSwap(memory.asSlice(offset, Long.BYTES), expected, desired));
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void add(long offset, long addend) {
        lock.lock();
        try {
            MemoryRegion piece = pieceWith(offset);
            if (piece != null) {
                loopBack.fetchAndAdd(piece, offset % PIECE_BYTES, addend);
            } else {
                loopBack.fetchAndAdd(memory.asSlice(offset, Long.BYTES), addend);
            }
        } finally {
            lock.unlock();
        }
    }

    /// Returns `null` if the device has no room for a piece, and gives the others back then, since sessions need that room more.
    private @Nullable MemoryRegion pieceWith(long offset) {
        if (piecesMax == 0) {
            return null;
        }
        long start = offset - offset % PIECE_BYTES;
        if (pieces.size() == piecesMax && !pieces.containsKey(start)) {
            pieces.pollFirstEntry().getValue().close();
        }
        try {
            return pieces.computeIfAbsent(start,
                    _ -> loopBack.register(memory.asSlice(start, Math.min(PIECE_BYTES, memory.byteSize() - start))));
        } catch (RdmaException _) {
            close();
            return null;
        }
    }

    @Override
    public int quickCount() {
        return QUICK_COUNT;
    }

    @Override
    public void close() {
        lock.lock();
        try {
            while (!pieces.isEmpty()) {
                pieces.pollFirstEntry().getValue().close();
            }
        } finally {
            lock.unlock();
        }
    }
}
