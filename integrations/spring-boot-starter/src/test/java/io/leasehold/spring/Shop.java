package io.leasehold.spring;

import io.leasehold.integration.internal.ObjectValues;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.cache.CacheManager;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.interceptor.CacheResolver;
import org.springframework.cache.interceptor.SimpleCacheResolver;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/// An application with caches.
@Configuration(proxyBeanMethods = false)
@AutoConfigurationPackage
@EnableCaching
class Shop {
    record Book(String title, UUID copy) {
    }

    static class Library {
        @Cacheable("things")
        public Object find(Object key, Supplier<Object> result) {
            return result.get();
        }

        @Cacheable(cacheNames = "books", key = "#key")
        public Object plain(Object key, Supplier<Object> result) {
            return result.get();
        }

        @Cacheable(cacheNames = "books", key = "#key", sync = true)
        public Object once(Object key, Supplier<Object> result) {
            return result.get();
        }

        @Cacheable(cacheNames = "books", key = "#key")
        public CompletableFuture<Object> later(Object key, Supplier<Object> result) {
            return CompletableFuture.supplyAsync(result);
        }

        @Cacheable(cacheNames = "books", key = "#key", sync = true)
        public CompletableFuture<Object> laterOnce(Object key, Supplier<Object> result) {
            return CompletableFuture.supplyAsync(result);
        }

        @Cacheable(cacheNames = {"books", "things"}, key = "#key")
        public CompletableFuture<Object> completed(Object key, Supplier<Object> result) {
            return CompletableFuture.completedFuture(result.get());
        }

        @Cacheable(cacheNames = "books", key = "#key", sync = true)
        public CompletableFuture<Object> completedOnce(Object key, Supplier<Object> result) {
            return CompletableFuture.completedFuture(result.get());
        }

        @Cacheable(cacheNames = "books", key = "#key", unless = "true")
        public Object never(Object key) {
            return key;
        }

        @Cacheable(cacheNames = "books", key = "#key", cacheManager = "cacheManager")
        public Object ofNamedManager(Object key, Supplier<Object> result) {
            return result.get();
        }

        @Cacheable(cacheNames = "books", key = "#key", cacheResolver = "shelves")
        public Object ofNamedResolver(Object key, Supplier<Object> result) {
            return result.get();
        }

        @CacheEvict("books")
        public void forget(Object key) {
        }

        @CacheEvict(cacheNames = "books", allEntries = true)
        public void forgetAll() {
        }

        @CachePut(cacheNames = "books", key = "#key")
        public Object replace(Object key, Object value) {
            return value;
        }
    }

    static StoredValues values() {
        return new StoredValues(new ObjectValues("io.leasehold.spring.*", "", Shop.class.getClassLoader()), null);
    }

    @Bean
    Library library() {
        return new Library();
    }

    @Bean
    CacheResolver shelves(ObjectProvider<CacheManager> managers) {
        return call -> new SimpleCacheResolver(managers.getObject()).resolveCaches(call);
    }
}
