package io.leasehold.spring;

import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.CacheableOperation;

/// A cache as one call of a `@Cacheable` method sees it.
///
/// Spring reads, runs the method and then calls `put`, which would store a result that is older than an eviction in between. So a miss
/// leaves a ticket in the entry, and the result may only replace that ticket. Any other change of the entry removes it.
final class CacheableCall implements Cache {
    private final SpringCache cache;
    /// The result of a future comes on another thread.
    private volatile byte @Nullable [] ticket;

    private CacheableCall(SpringCache cache) {
        this.cache = cache;
    }

    /// Spring asks its resolver in each call, and only there says which annotation a `put` will stand for.
    static CacheResolver around(CacheResolver resolver) {
        return call -> call.getOperation() instanceof CacheableOperation
                ? resolver.resolveCaches(call).stream().map(cache -> cache instanceof SpringCache own ? new CacheableCall(own) : cache)
                        .toList()
                : resolver.resolveCaches(call);
    }

    @Override
    public @Nullable ValueWrapper get(Object key) {
        ValueWrapper found = cache.get(key);
        if (found == null) {
            ticket = cache.takeTicket(key);
        }
        return found;
    }

    @Override
    public CompletableFuture<?> retrieve(Object key) {
        return CompletableFuture.<@Nullable ValueWrapper>supplyAsync(() -> get(key), cache.background);
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        byte[] taken = ticket;
        if (taken != null) {
            cache.fill(key, taken, value);
        }
    }

    @Override
    public String getName() {
        return cache.getName();
    }

    @Override
    public Object getNativeCache() {
        return cache.getNativeCache();
    }

    @Override
    public <T> @Nullable T get(Object key, @Nullable Class<T> type) {
        return cache.get(key, type);
    }

    @Override
    public <T> @Nullable T get(Object key, Callable<T> loader) {
        return cache.get(key, loader);
    }

    @Override
    public <T> CompletableFuture<T> retrieve(Object key, Supplier<CompletableFuture<T>> loader) {
        return cache.retrieve(key, loader);
    }

    @Override
    public void evict(Object key) {
        cache.evict(key);
    }

    @Override
    public void clear() {
        cache.clear();
    }
}
