package io.leasehold.structures.internal.client.arena;

import io.leasehold.lease.LeaseException;
import io.leasehold.structures.internal.memory.LittleEndian;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.util.BitSet;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;

/// Implements an open arena: its allocator, page cache and regions under one lock. Thread-safe.
///
/// The holder of the lock never touches a page that is absent or protected, because the thread that serves faults needs the lock too.
public final class PagedMemory implements AutoCloseable {
    private static final int COPY_BYTES = 16 * Pages.BYTES;

    /// What became of a page fault.
    enum Fault { WOKEN, RESIDENT, UNALLOCATED }

    private final ReentrantLock lock = new ReentrantLock();
    private final MemorySegment buffer = Arena.ofAuto().allocate(COPY_BYTES, Long.BYTES);
    /// The pages whose contents their nodes have. All of them are allocated.
    private final BitSet stored = new BitSet();
    private final ArenaSessions nodes;
    private final Store<?> store;
    private final Frames frames;
    private final Regions<?> regions;
    private final Allocator allocator;
    private final PageCache cache;
    private final boolean isFlushAtomic;
    private long root;
    private long faults;
    private volatile boolean isClosed;

    /// Loads the arena. It takes charge of `store` and `frames` if it succeeds.
    ///
    /// @param isFlushAtomic whether the pages of the last flush stay as they are until the next
    public PagedMemory(ArenaSessions nodes, Store<?> store, Frames frames, int residentPages, boolean isFlushAtomic) {
        this.isFlushAtomic = isFlushAtomic;
        this.nodes = nodes;
        this.store = store;
        this.frames = frames;
        Checkpoint state = store.load();
        root = state.root();
        regions = new Regions<>(nodes, store, state.parts(), stored);
        if (isFlushAtomic) {
            regions.seal();
        }
        allocator = new Allocator(new Allocator.Backing() {
            @Override
            public void claim(int firstPage, int count) {
                regions.back(firstPage, count);
            }

            @Override
            public void release(int firstPage, int count) {
                // Resident pages stay, since the next block there would otherwise begin with faults.
                stored.clear(firstPage, firstPage + count);
            }
        }, state.blocks());
        state.parts().forEach(part -> part.stored().stream().map(page -> part.region() * Pages.PER_REGION + page)
                .filter(allocator::usesPage).forEach(stored::set));
        cache = new PageCache(frames, residentPages, regions, stored, allocator::usesPage);
    }

    private void enter() {
        lock.lock();
        if (isClosed || nodes.isLost()) {
            lock.unlock();
            if (isClosed) {
                throw new IllegalStateException("the arena is closed");
            }
            nodes.requireIntact();
        }
    }

    private long locked(LongSupplier operation) {
        enter();
        try {
            return operation.getAsLong();
        } finally {
            lock.unlock();
        }
    }

    public long malloc(long bytes) {
        enter();
        try {
            return allocator.allocate(bytes);
        } finally {
            lock.unlock();
        }
    }

    public long calloc(long bytes) {
        return locked(() -> {
            long address = allocator.allocate(bytes);
            initialise(address, () -> cache.zero(address, allocator.sizeOf(address)));
            return address;
        });
    }

    public long realloc(long address, long bytes) {
        return locked(() -> {
            if (allocator.resize(address, bytes)) {
                return address;
            }
            long kept = Math.min(bytes, allocator.sizeOf(address));
            long moved = allocator.allocate(bytes);
            initialise(moved, () -> {
                for (long done = 0; done < kept; done += COPY_BYTES) {
                    long step = Math.min(COPY_BYTES, kept - done);
                    cache.read(address + done, buffer, step);
                    cache.write(moved + done, buffer, step);
                }
            });
            allocator.free(address);
            return moved;
        });
    }

    private void initialise(long address, Runnable fill) {
        try {
            fill.run();
        } catch (RuntimeException e) {
            allocator.free(address);
            // A partial write to a block that the caller never saw is no effect.
            throw e instanceof LeaseException failure && failure.effect() == LeaseException.Effect.UNKNOWN
                    && e.getCause() instanceof LeaseException step ? step : e;
        }
    }

    public void free(long address) {
        enter();
        try {
            allocator.free(address);
        } finally {
            lock.unlock();
        }
    }

    public long sizeOf(long address) {
        return locked(() -> allocator.sizeOf(address));
    }

    /// Reads a little-endian number of up to eight bytes into the low bytes of the result.
    public long get(long address, int bytes) {
        enter();
        try {
            allocator.requireAllocated(address, bytes);
            cache.read(address, buffer, bytes);
            return buffer.get(LittleEndian.WORD, 0);
        } finally {
            lock.unlock();
        }
    }

    public void put(long address, int bytes, long value) {
        enter();
        try {
            allocator.requireAllocated(address, bytes);
            buffer.set(LittleEndian.WORD, 0, value);
            cache.write(address, buffer, bytes);
        } finally {
            lock.unlock();
        }
    }

    public void read(long address, MemorySegment into) {
        transfer(address, into.byteSize(), () -> cache.read(address, into, into.byteSize()));
    }

    public void write(long address, MemorySegment from) {
        transfer(address, from.byteSize(), () -> cache.write(address, from, from.byteSize()));
    }

    private void transfer(long address, long lengthBytes, Runnable copy) {
        locked(() -> {
            if (lengthBytes > 0) {
                allocator.requireAllocated(address, lengthBytes);
                copy.run();
            }
            return lengthBytes;
        });
    }

    public long root() {
        return locked(() -> root);
    }

    public void setRoot(long address) {
        locked(() -> {
            if (address != 0) {
                allocator.requireAllocated(address, 1);
            }
            root = address;
            return address;
        });
    }

    Fault fault(int page, boolean isWrite) {
        enter();
        try {
            faults++;
            Span span = allocator.spanAt(page);
            if (span == null) {
                return Fault.UNALLOCATED;
            }
            return cache.fault(page, span, isWrite) ? Fault.WOKEN : Fault.RESIDENT;
        } finally {
            lock.unlock();
        }
    }

    public void flush() {
        enter();
        try {
            cache.stopReadingAhead();
            allocator.releaseEmptySlabs();
            cache.flush();
            if (isFlushAtomic) {
                // A commit that fails may have taken effect too.
                regions.seal();
            }
            store.commit(() -> new Checkpoint(root, regions.snapshot(allocator::usesRegion), allocator.snapshot()));
            // The previous checkpoint may have needed these regions.
            regions.freeOriginals();
            regions.free(region -> !allocator.usesRegion(region));
            store.keepReserve();
        } finally {
            lock.unlock();
        }
    }

    /// A consistent view of the counters.
    public record Counts(long allocatedBytes, long remoteBytes, long residentBytes, long pagesRead, long pagesWritten, long faults) {
    }

    public Counts counts() {
        lock.lock();
        try {
            return new Counts(allocator.allocatedBytes(), regions.bytes(), cache.residentBytes(), cache.pagesRead(), cache.pagesWritten(),
                    faults);
        } finally {
            lock.unlock();
        }
    }

    public boolean isClosed() {
        return isClosed;
    }

    /// Flushes a named arena and frees a temporary one. The arena is closed even if the flush fails.
    @Override
    public void close() {
        lock.lock();
        try {
            if (!isClosed) {
                flushAndRelease();
            }
        } finally {
            lock.unlock();
        }
    }

    private void flushAndRelease() {
        try (store; frames) {
            try {
                if (store.outlivesHandle()) {
                    // It is the last chance for the dirty pages.
                    nodes.stopFailingFast();
                    flush();
                }
            } finally {
                isClosed = true;
                cache.stopReadingAhead();
                regions.relinquish();
                regions.free(_ -> !store.outlivesHandle());
            }
        }
    }
}
