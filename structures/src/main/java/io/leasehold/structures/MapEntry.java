package io.leasehold.structures;

import io.leasehold.structures.internal.value.Stored;
import java.util.Map;

/// An entry as an iterator met it; setting its value writes to the map.
final class MapEntry<K, V> implements Map.Entry<K, V> {
    private final StoredEntries<K, V> source;
    private final Stored<K> key;
    private Stored<V> value;

    MapEntry(StoredEntries<K, V> source, Stored<K> key, Stored<V> value) {
        this.source = source;
        this.key = key;
        this.value = value;
    }

    StoredEntries<K, V> source() {
        return source;
    }

    Stored<K> storedKey() {
        return key;
    }

    Stored<V> storedValue() {
        return value;
    }

    @Override
    public K getKey() {
        return key.value();
    }

    @Override
    public V getValue() {
        return value.value();
    }

    @Override
    public V setValue(V newValue) {
        V before = getValue();
        value = source.set(key, newValue);
        return before;
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Map.Entry<?, ?> entry && getKey().equals(entry.getKey()) && getValue().equals(entry.getValue());
    }

    @Override
    public int hashCode() {
        return getKey().hashCode() ^ getValue().hashCode();
    }

    @Override
    public String toString() {
        return getKey() + "=" + getValue();
    }
}
