package io.leasehold.examples.s3.store;

import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.RemoteHashMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentMap;

/// The maps of one store. The names of their codecs have a digest of each record's shape, so a server refuses another format.
record Tables(ConcurrentMap<String, Root> buckets, ConcurrentMap<UUID, Leaf> leaves, ConcurrentMap<UUID, Content> contents,
        ConcurrentMap<UUID, Upload> uploads, RemoteHashMap<Chunks.Key, byte[]> chunks, RemoteHashMap<Integer, byte[]> reserve) {
    /// The default would let each of the six handles take up to 32 MiB of the heap.
    private static final int CACHED_SLOTS = 1 << 14;

    /// Opens the maps `NAME/buckets` and so on. With 0 `replicas`, new ones are unreplicated and existing ones stay as they are.
    static Tables open(Leasehold client, String name, int replicas) {
        return new Tables(open(client.map(name + "/buckets", Codec.UTF_8, Codec.ofRecord(Root.class)), replicas),
                open(client.map(name + "/leaves", Codec.UUID_16, Codec.ofRecord(Leaf.class)), replicas),
                open(client.map(name + "/contents", Codec.UUID_16, Codec.ofRecord(Content.class)), replicas),
                open(client.map(name + "/uploads", Codec.UUID_16, Codec.ofRecord(Upload.class)), replicas),
                open(client.map(name + "/chunks", Codec.ofRecord(Chunks.Key.class), Codec.BYTES), replicas),
                open(client.map(name + "/reserve", Codec.INT, Codec.BYTES), replicas));
    }

    private static <K, V> RemoteHashMap<K, V> open(MapBuilder<K, V> map, int replicas) {
        map.options(MapOptions.defaults().withLocationCacheEntries(CACHED_SLOTS));
        return (replicas > 0 ? map.replicas(replicas) : map).open();
    }
}
