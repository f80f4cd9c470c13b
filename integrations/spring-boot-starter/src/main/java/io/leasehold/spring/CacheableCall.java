package io.leasehold.spring;

import io.leasehold.integration.internal.CacheKeys.EntryKey;
import io.leasehold.spring.OpenMisses.Miss;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache;
import org.springframework.cache.interceptor.CacheOperationInvocationContext;
import org.springframework.cache.interceptor.CacheableOperation;

/// A cache as one call of a `@Cacheable` method sees it.
///
/// Spring reads, runs the method and then calls `put`, which would store a result that is older than an eviction in between. So a miss
/// reserves the key, and any change of that key ends the reservation.
final class CacheableCall implements Cache {
    /// The cache wrappers of the innermost call that the interceptor of [#ending] is running.
    private static final ScopedValue<List<CacheableCall>> OPEN = ScopedValue.newInstance();

    private final SpringCache cache;
    /// The result of a future comes on another thread.
    private final AtomicReference<@Nullable Miss> miss = new AtomicReference<>();
    private volatile boolean isAsynchronous;

    private CacheableCall(SpringCache cache) {
        this.cache = cache;
        if (OPEN.isBound()) {
            OPEN.get().add(this);
        }
    }

    /// Spring resolves the caches in each call, and only there says which annotation a `put` will stand for.
    static Collection<? extends Cache> around(CacheOperationInvocationContext<?> call, Collection<? extends Cache> caches) {
        if (!(call.getOperation() instanceof CacheableOperation)) {
            return caches;
        }
        List<Cache> wrapped = new ArrayList<>(caches);
        wrapped.replaceAll(cache -> cache instanceof SpringCache own ? new CacheableCall(own) : cache);
        return wrapped;
    }

    /// Returns an interceptor that ends the reservations of a call that has thrown, or whose result Spring does not store. Spring tells a
    /// cache of neither case. The reservations of reactive methods and of woven aspects end when they are garbage collected.
    static MethodInterceptor ending(MethodInterceptor aspect) {
        return invocation -> {
            List<CacheableCall> calls = new ArrayList<>(1);
            Object result = null;
            try {
                result = ScopedValue.where(OPEN, calls).<@Nullable Object, Throwable>call(() -> aspect.invoke(invocation));
                return result;
            } finally {
                for (CacheableCall call : calls) {
                    call.endWith(result);
                }
            }
        };
    }

    private void endWith(@Nullable Object result) {
        if (!isAsynchronous) {
            end();
        } else if (result instanceof CompletableFuture<?> future) {
            Future<?> _ = future.whenCompleteAsync((_, _) -> end(), cache.background);
        }
    }

    private void end() {
        Miss open = miss.getAndSet(null);
        if (open != null) {
            open.close();
        }
    }

    @Override
    public @Nullable ValueWrapper get(Object key) {
        EntryKey stored = cache.keyOf(key);
        ValueWrapper found = cache.lookUp(stored);
        if (found == null && stored != null) {
            miss.set(cache.reserve(stored));
        }
        return found;
    }

    @Override
    public CompletableFuture<?> retrieve(Object key) {
        isAsynchronous = true;
        return cache.retrievals.lookUp(() -> get(key));
    }

    @Override
    public void put(Object key, @Nullable Object value) {
        Miss open = miss.getAndSet(null);
        if (open != null) {
            cache.fill(open, value);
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
