package io.leasehold.structures.internal.client.map.view;

import io.leasehold.structures.internal.value.Stored;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/// The keys of a map.
public final class KeySetView<K, V> extends MapView.OfSet<K> {
    private final Map<K, V> map;
    private final StoredEntries<K, V> entries;

    public KeySetView(Map<K, V> map, StoredEntries<K, V> entries) {
        super(map);
        this.map = map;
        this.entries = entries;
    }

    @Override
    public Iterator<K> iterator() {
        return entries.keyIterator();
    }

    @Override
    public boolean contains(Object key) {
        return map.containsKey(key);
    }

    @Override
    public boolean remove(Object key) {
        return entries.deleteKey(key);
    }

    @Override
    public boolean removeIf(Predicate<? super K> filter) {
        Objects.requireNonNull(filter, "filter");
        return entries.removeKeys(key -> filter.test(key.value()));
    }

    @Override
    boolean removeMembers(Collection<?> others, boolean isIn) {
        Predicate<Stored<K>> isMember = entries.keys().in(others);
        return entries.removeKeys(isIn ? isMember : isMember.negate());
    }
}
