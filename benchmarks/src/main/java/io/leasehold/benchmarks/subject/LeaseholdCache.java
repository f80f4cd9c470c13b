package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.CacheStore;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteCache;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// A cache of so many entries at a memory node.
public record LeaseholdCache(String address, Link link, AccessPath path, long entries) implements CacheStore.Opener {
    private static final String NAME = "cache";

    @Override
    public CacheStore open() {
        Leasehold client = Leasehold.builder().nodes(address)
                .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link))).connect();
        client.describe(NAME).ifPresent(client::destroy);
        return new Store(client, client.cache(NAME, Codec.UTF_8, Codec.BYTES).maximumSize(entries).path(path).open());
    }

    private record Store(Leasehold client, RemoteCache<String, byte[]> cache) implements CacheStore {
        @Override
        public byte @Nullable [] get(String key) {
            return cache.get(key);
        }

        @Override
        public void put(String key, byte[] value) {
            cache.put(key, value);
        }

        @Override
        public List<String> missing(List<String> keys) {
            Map<String, byte[]> found = cache.asMap().getAll(keys);
            return keys.stream().filter(key -> !found.containsKey(key)).toList();
        }

        @Override
        public void putAll(Map<String, byte[]> entries) {
            cache.asMap().putAll(entries);
        }

        @Override
        public long size() {
            // This count is the table's, so it does not rely on the eviction policy.
            return cache.asMap().mappingCount();
        }

        @Override
        public long evictions() {
            return cache.stats().evictions();
        }

        @Override
        public void close() {
            client.close();
        }
    }
}
