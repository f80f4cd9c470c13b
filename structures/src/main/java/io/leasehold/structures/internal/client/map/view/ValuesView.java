package io.leasehold.structures.internal.client.map.view;

import com.google.common.collect.Iterators;
import io.leasehold.structures.internal.value.Stored;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;

/// The values of a map.
public final class ValuesView<K, V> extends MapView<V> {
    private final Map<K, V> map;
    private final StoredEntries<K, V> entries;

    public ValuesView(Map<K, V> map, StoredEntries<K, V> entries) {
        super(map);
        this.map = map;
        this.entries = entries;
    }

    @Override
    public Iterator<V> iterator() {
        return Iterators.transform(entries.iterator(), Map.Entry::getValue);
    }

    @Override
    public boolean contains(Object value) {
        return map.containsValue(value);
    }

    @Override
    public boolean remove(Object value) {
        return entries.removeValue(value);
    }

    @Override
    public boolean removeIf(Predicate<? super V> filter) {
        Objects.requireNonNull(filter, "filter");
        return removeValues(value -> filter.test(value.value()));
    }

    @Override
    boolean removeMembers(Collection<?> others, boolean isIn) {
        Predicate<Stored<V>> isMember = entries.values().in(others);
        return removeValues(isIn ? isMember : isMember.negate());
    }

    private boolean removeValues(Predicate<Stored<V>> filter) {
        return entries.removeIf(entry -> filter.test(entry.storedValue()));
    }
}
