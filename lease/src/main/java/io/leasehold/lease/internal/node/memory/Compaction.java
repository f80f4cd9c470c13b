package io.leasehold.lease.internal.node.memory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/// Chooses the chunks that a sweeper should empty.
final class Compaction {
    /// Emptying a smaller chunk gains too little.
    private static final long CHUNK_BYTES_MIN = 64 << 10;

    private Compaction() {
    }

    /// Returns the sparsest of `chunks`, as many as leave room for their blocks elsewhere.
    ///
    /// @param chunks of one kind
    /// @param livePartMax what lives in a chosen chunk is less than this part of it
    /// @param spareBytes what the node can give for new chunks
    static List<HeapChunk> choose(List<HeapChunk> chunks, double livePartMax, long spareBytes, int countMax) {
        long roomBytes = spareBytes + chunks.stream().mapToLong(HeapChunk::freeBytes).sum();
        long movedBytes = 0;
        List<HeapChunk> chosen = new ArrayList<>();
        for (HeapChunk chunk : chunks.stream().sorted(Comparator.comparingDouble(HeapChunk::livePart)).toList()) {
            // Free ranges come in any length, so blocks cannot fill all of them.
            boolean fits = movedBytes + chunk.allocatedBytes() <= (roomBytes - chunk.freeBytes()) * 3 / 4;
            if (fits && chunk.livePart() < livePartMax && chunk.bytes() >= CHUNK_BYTES_MIN && chosen.size() < countMax) {
                chosen.add(chunk);
                movedBytes += chunk.allocatedBytes();
                roomBytes -= chunk.freeBytes();
            }
        }
        return chosen;
    }
}
