package io.leasehold.structures.internal.client.arena;

import java.lang.foreign.MemorySegment;
import java.util.List;

/// Moves pages between the cache and the memory of regions. Each method makes one attempt. Not thread-safe.
public interface Transfers<M> {
    /// A read that may still be in flight.
    interface Reading extends AutoCloseable {
        void await();

        MemorySegment data();

        @Override
        void close();
    }

    /// Adjacent pages, from `firstPage` of a region on.
    record Write<M>(M memory, int firstPage, MemorySegment data) {
    }

    Reading post(M memory, int firstPage, int count);

    void write(List<Write<M>> writes);

    /// Gives up what it holds of a region, so that the next opener need not wait.
    void relinquish(M memory);
}
