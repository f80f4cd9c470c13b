package io.leasehold.structures.internal.format.map;

import com.google.common.math.LongMath;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.internal.memory.LittleEndian;
import io.leasehold.structures.internal.memory.Memory;
import java.lang.foreign.MemorySegment;
import java.math.RoundingMode;
import java.util.random.RandomGenerator;

/// Says what a creator writes into the root of a new map.
///
/// @param header the first [MapRoot#HEADER_BYTES], with the magic
/// @param depth of the first subtables
/// @param rootBytes how much of the root the map takes
public record MapPlan(MemorySegment header, SubtableShape shape, int depth, long rootBytes) {
    /// Plans a map in `memory`.
    ///
    /// @throws IllegalArgumentException if the root of `memory` is too short for a map
    public static MapPlan of(Memory memory, MapOptions options, String keyCodec, String valueCodec, NewMap fresh) {
        return in(memory.rootBytes(), memory.random(), options, keyCodec, valueCodec, fresh);
    }

    /// As [#of], for a root that need not exist yet.
    public static MapPlan in(long rootBytes, RandomGenerator random, MapOptions options, String keyCodec, String valueCodec, NewMap fresh) {
        if (rootBytes < MapRoot.bytes(0)) {
            throw new IllegalArgumentException("a map takes a root of " + MapRoot.bytes(0) + " bytes, this one has " + rootBytes);
        }
        int rootDepth = Math.min(options.maxDepth(),
                LongMath.log2((rootBytes - MapRoot.ENTRIES_OFFSET) / Long.BYTES, RoundingMode.DOWN));
        SubtableShape shape = new SubtableShape(options.groupsPerSubtable());
        MemorySegment header = MapRoot.newHeader(options, keyCodec, valueCodec, fresh.seed().orElseGet(random::nextInt), rootDepth,
                fresh.traits());
        header.set(LittleEndian.LONG, 0, fresh.traits().isManaged() ? MapRoot.MANAGED_MAGIC : MapRoot.MAGIC);
        return new MapPlan(header, shape, Math.min(rootDepth, FirstSubtables.depthFor(fresh.expectedSize(), shape)),
                MapRoot.bytes(rootDepth));
    }
}
