package io.leasehold.spring;

import io.leasehold.integration.internal.CacheKeys;
import io.leasehold.integration.internal.FailSafeCache;
import io.leasehold.integration.internal.FailSafeCaches;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.springframework.cache.CacheManager;

/// The cache manager, which makes each cache when it is first wanted. Thread-safe.
final class SpringCaches implements CacheManager {
    private static final String FORMAT = "spring-object/1";

    private final FailSafeCaches stores;
    private final CacheKeys keys;
    private final StoredValues values;
    private final Commits commits;
    private final boolean isStrict;
    private final Executor background;
    private final Map<String, SpringCache> caches = new ConcurrentHashMap<>();
    private final List<Consumer<SpringCache>> watchers = new ArrayList<>();

    SpringCaches(FailSafeCaches stores, CacheKeys keys, StoredValues values, Commits commits, boolean isStrict, Executor background) {
        this.stores = stores;
        this.keys = keys;
        this.values = values;
        this.commits = commits;
        this.isStrict = isStrict;
        this.background = background;
    }

    @Override
    public SpringCache getCache(String name) {
        SpringCache cache = caches.get(name);
        return cache != null ? cache : create(name);
    }

    private synchronized SpringCache create(String name) {
        SpringCache cache = caches.get(name);
        if (cache == null) {
            FailSafeCache store = stores.get(name, FORMAT, true);
            cache = new SpringCache(name, store, new CacheEntries(keys, values, store.warnings), commits, isStrict, background);
            caches.put(name, cache);
            for (Consumer<SpringCache> watcher : watchers) {
                watcher.accept(cache);
            }
        }
        return cache;
    }

    /// Passes each cache on, now and when it is made.
    synchronized void watch(Consumer<SpringCache> watcher) {
        watchers.add(watcher);
        caches.values().forEach(watcher);
    }

    @Override
    public Collection<String> getCacheNames() {
        return List.copyOf(caches.keySet());
    }
}
