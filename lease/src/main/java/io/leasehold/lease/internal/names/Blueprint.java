package io.leasehold.lease.internal.names;

import java.nio.ByteBuffer;
import java.util.List;

/// Says which heaps a new structure consists of, so that the request which finds its name free can create it.
///
/// @param creation the request from which the resident engine builds a part
public record Blueprint(ByteBuffer creation, List<Part> parts) {

    /// Stands for the heap to which the name leads.
    public static final long ROOT = -1;

    /// One heap.
    ///
    /// @param piece its id as of [ReservedNames#piece], or [#ROOT]
    /// @param isBuilt whether the engine gets the creation, after the root has got `words`
    public record Part(int node, long piece, long rootBytes, boolean isBuilt, List<RootWord> words) {
    }

    /// The blueprint of a single heap, which stays blank if `creation` is empty.
    public static Blueprint of(int node, long rootBytes, byte[] creation, List<RootWord> words) {
        return new Blueprint(ByteBuffer.wrap(creation), List.of(new Part(node, ROOT, rootBytes, creation.length > 0, words)));
    }
}
