package io.leasehold.structures.internal.map;

import com.google.common.collect.Range;
import io.leasehold.lease.Session;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Codec;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.internal.handle.Service;
import io.leasehold.structures.internal.handle.Share;
import io.leasehold.structures.internal.handle.StructureCalls;
import io.leasehold.structures.internal.map.layout.MapRoot;
import io.leasehold.structures.internal.map.state.MapCodecs;
import io.leasehold.structures.internal.map.state.MapContext;
import io.leasehold.structures.internal.memory.leased.LeaseTerms;
import io.leasehold.structures.internal.type.Description;
import io.leasehold.structures.internal.type.HandleSettings;
import io.leasehold.structures.internal.type.HeapType;
import io.leasehold.structures.internal.type.Heaps;
import io.leasehold.structures.internal.type.Opener;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.function.ToLongFunction;

/// The hash map among the kinds of structure.
public record MapType(String name, Root root) implements HeapType {
    public static final MapType TYPE = new MapType("map", new Root(MapRoot.MAGIC, Range.atLeast(MapRoot.bytes(0)), LeaseTerms.DEFAULT));

    public <K, V> Share<MapStore<K, V>> open(Opener opener, String map, Codec<K> keys, Codec<V> values, MapOptions options,
            AccessPath path, long expectedSize, HandleSettings settings) {
        // Only a node that offers upkeep lets the directory move out of the root.
        ToLongFunction<Session> rootBytes = now -> Math.min(MapRoot.bytes(options.maxDepth()),
                (now.isOfCluster() ? now.on(0) : now).offersUpkeep() ? newRootBytes() : Long.MAX_VALUE);
        return opener.open(Description.of(this, map, keys.name(), values.name()), settings.with(MapRoot.limitOf(options)),
                List.of(keys, values, options, path),
                (client, found) -> new ReplicatedMap<>(client, found, MapCodecs.of(keys, values), options, path, settings.isOneSided()),
                new Heaps.Use<MapEngine<K, V>, MapStore<K, V>>(options.protection(), rootBytes,
                        memory -> MapEngine.of(MapContext.open(map, memory, options, keys, values, expectedSize), path), DirectMap::new));
    }

    @Override
    public long newRootBytes() {
        return MapRoot.bytes(MapRoot.ROOT_DEPTH_MAX);
    }

    @Override
    public Description describe(String map, MemorySegment header) {
        return Description.of(this, map, MapRoot.codecNames(header).toArray(String[]::new)).withOptions(MapRoot.options(header));
    }

    @Override
    public Optional<Service> serve(byte code, ByteBuffer description, ResidentMemory memory) {
        return code != StructureCalls.MAP ? Optional.empty()
                : Optional.of(new MapService(memory, StructureCalls.getName(description), StructureCalls.getName(description)));
    }
}
