package io.leasehold.vertx;

import io.leasehold.structures.MapOptions;
import io.leasehold.structures.RemoteHashMap;
import io.vertx.core.Future;
import io.vertx.core.shareddata.AsyncMap;
import java.time.Duration;
import java.util.ArrayList;
import java.util.ConcurrentModificationException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/// The `AsyncMap` of a cluster. It encodes its arguments before it returns, so the caller may change them. Thread-safe.
final class SharedAsyncMap<K, V> implements AsyncMap<K, V> {
    private static final int REPLACE_ATTEMPTS_MAX = 1000;

    private final RemoteHashMap<String, SharedEntry> map;
    private final SharedObjects objects;
    private final Offloaded jobs;

    SharedAsyncMap(RemoteHashMap<String, SharedEntry> map, SharedObjects objects, Offloaded jobs) {
        this.map = map;
        this.objects = objects;
        this.jobs = jobs;
    }

    private SharedEntry entry(K key, V value) {
        return SharedEntry.of(objects, key, value);
    }

    private static Duration life(long millis) {
        return Duration.ofMillis(Math.min(millis, MapOptions.TIME_TO_LIVE_MAX.toMillis()));
    }

    private <T extends @Nullable Object> Future<T> at(K key, Function<String, CompletableFuture<T>> operation) {
        return jobs.onContext(() -> operation.apply(objects.textOf(key)));
    }

    private Future<@Nullable V> valueAt(K key, Function<String, CompletableFuture<@Nullable SharedEntry>> operation) {
        return at(key, text -> operation.apply(text).<@Nullable V>thenApply(entry -> entry == null ? null : entry.value()));
    }

    private <T extends @Nullable Object> Future<T> blocking(Supplier<T> operation) {
        return jobs.onContext(() -> jobs.run(operation));
    }

    @Override
    public Future<@Nullable V> get(K key) {
        return valueAt(key, map.async()::get);
    }

    @Override
    public Future<Void> put(K key, V value) {
        return at(key, text -> map.async().set(text, entry(key, value)));
    }

    @Override
    public Future<Void> put(K key, V value, long ttl) {
        return at(key, text -> map.async().set(text, entry(key, value), life(ttl)));
    }

    @Override
    public Future<@Nullable V> putIfAbsent(K key, V value) {
        return valueAt(key, text -> map.async().putIfAbsent(text, entry(key, value)));
    }

    @Override
    public Future<@Nullable V> putIfAbsent(K key, V value, long ttl) {
        return valueAt(key, text -> map.async().putIfAbsent(text, entry(key, value), life(ttl)));
    }

    @Override
    public Future<@Nullable V> remove(K key) {
        return valueAt(key, map.async()::remove);
    }

    @Override
    public Future<Boolean> removeIfPresent(K key, V value) {
        return at(key, text -> map.async().remove(text, entry(key, value)));
    }

    @Override
    public Future<@Nullable V> replace(K key, V value) {
        return valueAt(key, text -> map.async().replace(text, entry(key, value)));
    }

    @Override
    public Future<@Nullable V> replace(K key, V value, long ttl) {
        return valueAt(key, text -> replaceAny(text, entry(key, value), life(ttl), REPLACE_ATTEMPTS_MAX));
    }

    /// The map takes a time to live only with an expected value.
    private CompletableFuture<@Nullable SharedEntry> replaceAny(String text, SharedEntry next, Duration life, int attempts) {
        if (attempts == 0) {
            throw new ConcurrentModificationException("others keep changing the entry; this call has had no effect");
        }
        return map.async().get(text).thenCompose(old -> old == null ? CompletableFuture.<@Nullable SharedEntry>completedFuture(null)
                : map.async().replace(text, old, next, life).thenCompose(isDone -> isDone
                        ? CompletableFuture.<@Nullable SharedEntry>completedFuture(old) : replaceAny(text, next, life, attempts - 1)));
    }

    @Override
    public Future<Boolean> replaceIfPresent(K key, V expected, V value) {
        return at(key, text -> map.async().replace(text, entry(key, expected), entry(key, value)));
    }

    @Override
    public Future<Boolean> replaceIfPresent(K key, V expected, V value, long ttl) {
        return at(key, text -> map.async().replace(text, entry(key, expected), entry(key, value), life(ttl)));
    }

    @Override
    public Future<Void> clear() {
        return jobs.onContext(() -> jobs.bounded(() -> CompletableFuture.runAsync(map::clear, Offloaded.POOL)));
    }

    @Override
    public Future<Integer> size() {
        return blocking(map::size);
    }

    @Override
    public Future<Set<K>> keys() {
        return blocking(() -> map.scan().<K>map(entry -> entry.value().key()).collect(Collectors.toCollection(HashSet::new)));
    }

    @Override
    public Future<List<V>> values() {
        return blocking(() -> map.scan().<V>map(entry -> entry.value().value()).collect(Collectors.toCollection(ArrayList::new)));
    }

    @Override
    public Future<Map<K, V>> entries() {
        return blocking(() -> new HashMap<>(new SharedSyncMap<K, V>(map, objects)));
    }
}
