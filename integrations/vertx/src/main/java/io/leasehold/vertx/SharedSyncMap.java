package io.leasehold.vertx;

import com.google.common.collect.Iterators;
import io.leasehold.structures.RemoteHashMap;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import org.jspecify.annotations.Nullable;

/// The blocking view of a [SharedAsyncMap]. Thread-safe.
final class SharedSyncMap<K, V> extends AbstractMap<K, V> {
    private final RemoteHashMap<String, SharedEntry> map;
    private final SharedObjects objects;

    SharedSyncMap(RemoteHashMap<String, SharedEntry> map, SharedObjects objects) {
        this.map = map;
        this.objects = objects;
    }

    private @Nullable V valueOf(@Nullable SharedEntry entry) {
        return entry == null ? null : entry.value();
    }

    @Override
    public @Nullable V get(Object key) {
        return valueOf(map.get(objects.textOf(key)));
    }

    @Override
    public boolean containsKey(Object key) {
        return map.containsKey(objects.textOf(key));
    }

    @Override
    public @Nullable V put(K key, V value) {
        return valueOf(map.put(objects.textOf(key), SharedEntry.of(objects, key, value)));
    }

    @Override
    public @Nullable V putIfAbsent(K key, V value) {
        return valueOf(map.putIfAbsent(objects.textOf(key), SharedEntry.of(objects, key, value)));
    }

    @Override
    public @Nullable V replace(K key, V value) {
        return valueOf(map.replace(objects.textOf(key), SharedEntry.of(objects, key, value)));
    }

    @Override
    public @Nullable V remove(Object key) {
        return valueOf(map.remove(objects.textOf(key)));
    }

    @Override
    public Set<Entry<K, V>> entrySet() {
        return new AbstractSet<>() {
            @Override
            public Iterator<Entry<K, V>> iterator() {
                return Iterators.transform(map.values().iterator(), entry -> Map.entry(entry.<K>key(), entry.<V>value()));
            }

            // The map may change during a scan, so a stream must not count on its size.
            @Override
            public Spliterator<Entry<K, V>> spliterator() {
                return Spliterators.spliteratorUnknownSize(iterator(), Spliterator.CONCURRENT);
            }

            @Override
            public int size() {
                return map.size();
            }
        };
    }
}
