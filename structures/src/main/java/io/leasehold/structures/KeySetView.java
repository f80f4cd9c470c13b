package io.leasehold.structures;

import com.google.common.collect.Iterators;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Predicate;

/// The keys of a map.
final class KeySetView<K, V> extends AbstractSet<K> {
    private final RemoteHashMap<K, V> map;
    private final StoredEntries<K, V> entries;

    KeySetView(RemoteHashMap<K, V> map, StoredEntries<K, V> entries) {
        this.map = map;
        this.entries = entries;
    }

    @Override
    public Iterator<K> iterator() {
        return Iterators.transform(entries.iterator(), Map.Entry::getKey);
    }

    @Override
    public Spliterator<K> spliterator() {
        return Spliterators.spliteratorUnknownSize(iterator(),
                Spliterator.CONCURRENT | Spliterator.DISTINCT | Spliterator.NONNULL);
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
    public boolean contains(Object key) {
        return map.containsKey(key);
    }

    @Override
    public boolean remove(Object key) {
        return map.deleteKey(key);
    }

    @Override
    public boolean removeIf(Predicate<? super K> filter) {
        Objects.requireNonNull(filter, "filter");
        return entries.removeKeys(key -> filter.test(key.value()));
    }

    @Override
    public boolean removeAll(Collection<?> unwanted) {
        return size() > unwanted.size() ? StoredEntries.removeEach(unwanted, this::remove)
                : entries.removeKeys(entries.keys().in(unwanted));
    }

    @Override
    public boolean retainAll(Collection<?> wanted) {
        return entries.removeKeys(entries.keys().in(wanted).negate());
    }

    @Override
    public void clear() {
        map.clear();
    }
}
