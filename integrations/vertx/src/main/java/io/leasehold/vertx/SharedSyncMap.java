package io.leasehold.vertx;

import com.google.common.collect.Iterators;
import io.leasehold.structures.RemoteHashMap;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Iterator;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/// The blocking view of a [SharedAsyncMap], in which Vert.x notes what it has deployed for high availability. Thread-safe.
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

            @Override
            public int size() {
                return map.size();
            }
        };
    }
}
