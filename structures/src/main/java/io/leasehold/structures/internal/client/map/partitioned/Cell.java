package io.leasehold.structures.internal.client.map.partitioned;

import io.leasehold.lease.internal.names.Listing;
import io.leasehold.lease.internal.names.ReservedNames;
import java.util.random.RandomGenerator;

/// Says where one partition is: `0:1 | generation:29 | node:10 | nonce:24`. Each move raises the generation, so the greater word is the
/// later.
///
/// @param index of the partition
public record Cell(int index, long word) {
    private static final int NODE_SHIFT = 24;
    private static final int GENERATION_SHIFT = 34;
    private static final int INDEX_SHIFT = 56;

    public int node() {
        return (int) (word >>> NODE_SHIFT) & (Listing.NODES_MAX - 1);
    }

    /// The nonce tells the heaps of rival attempts apart.
    public Cell next(int node, RandomGenerator random) {
        long generation = (word >>> GENERATION_SHIFT) + 1;
        return new Cell(index, generation << GENERATION_SHIFT | (long) node << NODE_SHIFT | random.nextInt(1 << NODE_SHIFT));
    }

    /// The name of the partition's heap, in the map whose root is called `local`.
    public String heap(String local) {
        return ReservedNames.piece(local, piece());
    }

    long piece() {
        return (index + 1L) << INDEX_SHIFT | (word & ((1L << INDEX_SHIFT) - 1));
    }

    /// Whether `heap` is this partition's in any generation.
    public boolean isVersion(String local, String heap) {
        return ReservedNames.ownerOf(heap).filter(local::equals).isPresent() && ReservedNames.idOf(heap) >>> INDEX_SHIFT == index + 1;
    }
}
