package io.leasehold.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.cache.Cache;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CachingConfigurer;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.transaction.TransactionAwareCacheDecorator;

/// Caches that an application has wrapped.
@Timeout(300)
@Tag("system")
class DecoratedCachesTest {
    /// Changes keys and values, and keeps an entry of its own.
    private record Tenants(Cache target) implements Cache {
        @Override
        public String getName() {
            return target.getName();
        }

        @Override
        public Object getNativeCache() {
            return target.getNativeCache();
        }

        @Override
        public ValueWrapper get(Object key) {
            return target.get("tenant/" + key);
        }

        @Override
        public <T> T get(Object key, Class<T> type) {
            return target.get("tenant/" + key, type);
        }

        @Override
        public <T> T get(Object key, Callable<T> loader) {
            return target.get("tenant/" + key, loader);
        }

        @Override
        public CompletableFuture<?> retrieve(Object key) {
            return target.retrieve("tenant/" + key);
        }

        @Override
        public void put(Object key, Object value) {
            target.put("last", value);
            target.put("tenant/" + key, value + "!");
        }

        @Override
        public void evict(Object key) {
            target.evict("tenant/" + key);
        }

        @Override
        public void clear() {
            target.clear();
        }
    }

    static class Decorating implements CachingConfigurer {
        private final ObjectProvider<CacheManager> managers;

        Decorating(ObjectProvider<CacheManager> managers) {
            this.managers = managers;
        }

        @Override
        public CacheResolver cacheResolver() {
            return call -> call.getOperation().getCacheNames().stream().map(managers.getObject()::getCache)
                    .map(cache -> new TransactionAwareCacheDecorator(new Tenants(cache))).toList();
        }
    }

    @Test
    void aChangeDuringAMethodKeepsItsResultOut() {
        new ApplicationContextRunner().withUserConfiguration(Shop.class, Decorating.class)
                .withConfiguration(AutoConfigurations.of(LeaseholdAutoConfiguration.class))
                .withPropertyValues("leasehold.embedded=true", "leasehold.cache.timeout=30s").run(context -> {
                    Shop.Library library = context.getBean(Shop.Library.class);
                    Cache books = context.getBean(CacheManager.class).getCache("books");
                    for (BiFunction<Object, Supplier<Object>, Object> method : List.<BiFunction<Object, Supplier<Object>, Object>>of(
                            library::plain, (key, result) -> library.later(key, result).join())) {
                        for (Runnable change : List.<Runnable>of(() -> library.forget("key"), library::forgetAll,
                                () -> library.replace("key", "new"))) {
                            library.forgetAll();

                            assertThat(method.apply("key", () -> {
                                change.run();
                                return "old";
                            })).isEqualTo("old");

                            assertThat(books.get("last", String.class)).isEqualTo("old");
                            assertThat(method.apply("key", () -> "new")).isIn("new", "new!");
                            assertThat(method.apply("key", () -> "a miss")).isEqualTo("new!");
                        }
                    }
                });
    }
}
