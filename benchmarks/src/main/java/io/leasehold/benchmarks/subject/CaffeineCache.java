package io.leasehold.benchmarks.subject;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.leasehold.benchmarks.workload.CacheStore;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Caffeine in this process, which evicts on the calling thread and so keeps its bound exactly.
public record CaffeineCache(long entries) implements CacheStore.Opener {
    @Override
    public CacheStore open() {
        return new Store(Caffeine.newBuilder().maximumSize(entries).executor(Runnable::run).recordStats().build());
    }

    private record Store(Cache<String, byte[]> cache) implements CacheStore {
        @Override
        public byte @Nullable [] get(String key) {
            return cache.getIfPresent(key);
        }

        @Override
        public void put(String key, byte[] value) {
            cache.put(key, value);
        }

        @Override
        public List<String> missing(List<String> keys) {
            return keys.stream().filter(key -> get(key) == null).toList();
        }

        @Override
        public void putAll(Map<String, byte[]> entries) {
            cache.putAll(entries);
        }

        @Override
        public long size() {
            return cache.estimatedSize();
        }

        @Override
        public long evictions() {
            return cache.stats().evictionCount();
        }

        @Override
        public void close() {
            cache.invalidateAll();
        }
    }
}
