package io.leasehold.structures.internal.client.map.view;

import com.google.common.collect.Iterators;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/// The entries of a map.
public final class EntrySetView<K, V> extends MapView.OfSet<Map.Entry<K, V>> {
    private final StoredEntries<K, V> entries;

    public EntrySetView(Map<K, V> map, StoredEntries<K, V> entries) {
        super(map);
        this.entries = entries;
    }

    @Override
    public Iterator<Map.Entry<K, V>> iterator() {
        return Iterators.transform(entries.iterator(), entry -> entry);
    }

    @Override
    public boolean contains(Object entry) {
        return entry instanceof Map.Entry<?, ?> other && other.getKey() != null && other.getValue() != null
                && entries.contains(other);
    }

    @Override
    public boolean remove(Object entry) {
        return entry instanceof Map.Entry<?, ?> other && other.getKey() != null && other.getValue() != null
                && entries.remove(other);
    }

    @Override
    public boolean removeIf(Predicate<? super Map.Entry<K, V>> filter) {
        return entries.removeIf(Objects.requireNonNull(filter, "filter"));
    }

    @Override
    boolean removeMembers(Collection<?> others, boolean isIn) {
        Predicate<MapEntry<K, V>> isMember = entries.in(others);
        return entries.removeIf(isIn ? isMember : isMember.negate());
    }
}
