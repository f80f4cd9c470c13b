package io.leasehold.structures;

import com.google.common.collect.Iterators;
import io.leasehold.structures.internal.value.Stored;
import java.util.AbstractCollection;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Predicate;

/// The values of a map.
final class ValuesView<K, V> extends AbstractCollection<V> {
    private final RemoteHashMap<K, V> map;
    private final StoredEntries<K, V> entries;

    ValuesView(RemoteHashMap<K, V> map, StoredEntries<K, V> entries) {
        this.map = map;
        this.entries = entries;
    }

    @Override
    public Iterator<V> iterator() {
        return Iterators.transform(entries.iterator(), Map.Entry::getValue);
    }

    @Override
    public Spliterator<V> spliterator() {
        return Spliterators.spliteratorUnknownSize(iterator(), Spliterator.CONCURRENT | Spliterator.NONNULL);
    }

    @Override
    public int size() {
        return map.size();
    }

    @Override
    public boolean isEmpty() {
        return map.isEmpty();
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
    public boolean removeAll(Collection<?> unwanted) {
        return removeValues(entries.values().in(unwanted));
    }

    @Override
    public boolean retainAll(Collection<?> wanted) {
        return removeValues(entries.values().in(wanted).negate());
    }

    private boolean removeValues(Predicate<Stored<V>> filter) {
        return entries.removeIf(entry -> filter.test(entry.storedValue()));
    }

    @Override
    public void clear() {
        map.clear();
    }
}
