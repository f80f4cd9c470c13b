package io.leasehold.structures.internal.client.map.view;

import com.google.common.collect.ForwardingMapEntry;
import com.google.common.collect.Maps;
import io.leasehold.structures.internal.value.Stored;
import java.util.Map;

/// An entry as an iterator met it; setting its value writes to the map.
final class MapEntry<K, V> extends ForwardingMapEntry<K, V> {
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
    protected Map.Entry<K, V> delegate() {
        return Maps.immutableEntry(key.value(), value.value());
    }

    @Override
    public V setValue(V newValue) {
        V before = getValue();
        value = source.set(key, newValue);
        return before;
    }
}
