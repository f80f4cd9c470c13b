package io.leasehold.structures;

import io.leasehold.structures.internal.client.arena.PagedMemory;

/// What a [RemoteArena] holds at one moment, and what it has done since it was opened.
public final class ArenaCounts {
    private final PagedMemory.Counts counts;

    ArenaCounts(PagedMemory.Counts counts) {
        this.counts = counts;
    }

    /// The sum of the allocated blocks' [sizes][RemoteArena#sizeOf].
    public long allocatedBytes() {
        return counts.allocatedBytes();
    }

    /// The memory that the arena's regions take at the nodes.
    public long remoteBytes() {
        return counts.remoteBytes();
    }

    /// The size of the pages in the local cache.
    public long residentBytes() {
        return counts.residentBytes();
    }

    /// The pages that were requested from the nodes, including read-ahead.
    public long pagesRead() {
        return counts.pagesRead();
    }

    /// The pages that were written back.
    public long pagesWritten() {
        return counts.pagesWritten();
    }

    /// The page faults of native code.
    public long faults() {
        return counts.faults();
    }

    @Override
    public String toString() {
        return allocatedBytes() + " bytes allocated, " + remoteBytes() + " at nodes, " + residentBytes() + " resident; " + pagesRead()
                + " pages read, " + pagesWritten() + " written; " + faults() + " faults";
    }
}
