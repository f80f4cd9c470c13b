package io.leasehold.spring;

import io.leasehold.integration.internal.FailSafeCaches;
import io.leasehold.integration.internal.ObjectValues;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.springframework.cache.CacheManager;

/// The cache manager, which makes each cache when it is first wanted. Thread-safe.
final class SpringCaches implements CacheManager {
    private static final String FORMAT = "spring-object/1";

    private final FailSafeCaches stores;
    private final ObjectValues values;
    private final Executor background;
    private final LongSupplier random;
    private final Map<String, SpringCache> caches = new ConcurrentHashMap<>();
    private final List<Consumer<SpringCache>> watchers = new ArrayList<>();

    SpringCaches(FailSafeCaches stores, ObjectValues values, Executor background, LongSupplier random) {
        this.stores = stores;
        this.values = values;
        this.background = background;
        this.random = random;
    }

    @Override
    public SpringCache getCache(String name) {
        SpringCache cache = caches.get(name);
        return cache != null ? cache : create(name);
    }

    private synchronized SpringCache create(String name) {
        SpringCache cache = caches.get(name);
        if (cache == null) {
            cache = new SpringCache(name, stores.get(name, FORMAT), values, background, random);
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
