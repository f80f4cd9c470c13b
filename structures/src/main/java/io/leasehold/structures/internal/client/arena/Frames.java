package io.leasehold.structures.internal.client.arena;

import java.lang.foreign.MemorySegment;

/// Provides the local memory that holds the resident pages. The cache gives each a frame number below its capacity. Not thread-safe.
public interface Frames extends AutoCloseable {
    /// Makes absent pages resident.
    ///
    /// @param frames the frame of each page
    /// @param data native memory with the contents of all
    void install(int firstPage, int[] frames, MemorySegment data, boolean isWritable);

    /// Allows writes to resident pages, or has them reported as faults.
    void setWritable(int firstPage, int count, boolean isWritable);

    void evict(int firstPage, int count);

    /// Copies from one resident page.
    void read(int frame, long address, MemorySegment into, long at, int lengthBytes);

    /// Copies to one resident page that is writable.
    void write(int frame, long address, MemorySegment from, long at, int lengthBytes);

    @Override
    void close();
}
