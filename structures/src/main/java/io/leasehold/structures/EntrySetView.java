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

/// The entries of a map.
final class EntrySetView<K, V> extends AbstractSet<Map.Entry<K, V>> {
    private final RemoteHashMap<K, V> map;
    private final StoredEntries<K, V> entries;

    EntrySetView(RemoteHashMap<K, V> map, StoredEntries<K, V> entries) {
        this.map = map;
        this.entries = entries;
    }

    @Override
    public Iterator<Map.Entry<K, V>> iterator() {
        return Iterators.transform(entries.iterator(), entry -> entry);
    }

    @Override
    public Spliterator<Map.Entry<K, V>> spliterator() {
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
    public boolean removeAll(Collection<?> unwanted) {
        return size() > unwanted.size() ? StoredEntries.removeEach(unwanted, this::remove)
                : entries.removeIf(entries.in(unwanted));
    }

    @Override
    public boolean retainAll(Collection<?> wanted) {
        return entries.removeIf(entries.in(wanted).negate());
    }

    @Override
    public void clear() {
        map.clear();
    }
}
