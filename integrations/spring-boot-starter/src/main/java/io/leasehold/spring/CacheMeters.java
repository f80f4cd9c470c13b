package io.leasehold.spring;

import io.leasehold.structures.CacheStats;
import io.leasehold.structures.RemoteCache;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.binder.cache.CacheMeterBinder;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/// Micrometer's usual meters of a cache. Gets and puts are those of this process, and the size and the evictions those of all.
final class CacheMeters extends CacheMeterBinder<SpringCache> {
    private final SpringCache cache;
    private volatile long evictions;

    CacheMeters(SpringCache cache) {
        super(cache, cache.getName(), Tags.of("cache.manager", "cacheManager", "name", cache.getName()));
        this.cache = cache;
    }

    @Override
    protected @Nullable Long size() {
        CacheStats stats = cache.store.read(RemoteCache::stats);
        return stats == null ? 0 : stats.size();
    }

    @Override
    protected long hitCount() {
        return cache.hits.sum();
    }

    @Override
    protected Long missCount() {
        return cache.misses.sum();
    }

    /// A counter that fell during an outage would look like a reset.
    @Override
    protected Long evictionCount() {
        Optional.ofNullable(cache.store.read(RemoteCache::stats)).ifPresent(stats -> evictions = stats.evictions());
        return evictions;
    }

    @Override
    protected long putCount() {
        return cache.puts.sum();
    }

    @Override
    protected void bindImplementationSpecificMetrics(MeterRegistry registry) {
    }
}
