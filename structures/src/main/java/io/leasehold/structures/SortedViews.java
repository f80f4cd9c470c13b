package io.leasehold.structures;

import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Collection;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The entries and the values of a [RemoteSortedMap].
final class SortedViews {
    private SortedViews() {
    }

    /// It has no size, since other clients may change that while a stream runs.
    static <T> Spliterator<T> spliteratorOf(Collection<T> view, int characteristics) {
        return Spliterators.spliteratorUnknownSize(view.iterator(),
                Spliterator.ORDERED | Spliterator.NONNULL | Spliterator.CONCURRENT | characteristics);
    }

    /// Its bulk removals say so if they fail after they have removed something.
    abstract static class ViewSet<E> extends AbstractSet<E> {
        private final Map<?, ?> owner;

        ViewSet(Map<?, ?> owner) {
            this.owner = owner;
        }

        @Override
        public boolean removeAll(Collection<?> unwanted) {
            return size() > unwanted.size() ? StoredEntries.removeEach(unwanted, this::remove) : removeIf(unwanted::contains);
        }

        @Override
        public boolean retainAll(Collection<?> wanted) {
            return removeIf(Predicate.not(wanted::contains));
        }

        @Override
        public int size() {
            return owner.size();
        }

        @Override
        public boolean isEmpty() {
            return owner.isEmpty();
        }

        @Override
        public void clear() {
            owner.clear();
        }
    }

    static final class Entries<K, V> extends ViewSet<Map.Entry<K, V>> {
        private final RemoteSortedMap<K, V> map;

        Entries(RemoteSortedMap<K, V> map) {
            super(map);
            this.map = map;
        }

        @Override
        public Iterator<Map.Entry<K, V>> iterator() {
            return map.iterator((key, value) -> new WrittenThrough<>(map, key, value));
        }

        @Override
        public Spliterator<Map.Entry<K, V>> spliterator() {
            return spliteratorOf(this, Spliterator.DISTINCT);
        }

        @Override
        public boolean contains(@Nullable Object other) {
            return other instanceof Map.Entry<?, ?> entry && entry.getKey() != null && entry.getValue() != null
                    && Objects.deepEquals(entry.getValue(), map.get(entry.getKey()));
        }

        @Override
        public boolean remove(@Nullable Object other) {
            return other instanceof Map.Entry<?, ?> entry && entry.getKey() != null && map.remove(entry.getKey(), entry.getValue());
        }

        @Override
        public boolean removeIf(Predicate<? super Map.Entry<K, V>> filter) {
            return map.removeEntries(filter::test);
        }
    }

    static final class Values<V> extends AbstractCollection<V> {
        private final RemoteSortedMap<?, V> map;

        Values(RemoteSortedMap<?, V> map) {
            this.map = map;
        }

        @Override
        public Iterator<V> iterator() {
            return map.iterator((_, value) -> value);
        }

        @Override
        public Spliterator<V> spliterator() {
            return spliteratorOf(this, 0);
        }

        @Override
        public boolean contains(@Nullable Object value) {
            return value != null && map.containsValue(value);
        }

        @Override
        public boolean removeIf(Predicate<? super V> filter) {
            Objects.requireNonNull(filter, "filter");
            return map.removeEntries(entry -> filter.test(entry.getValue()));
        }

        @Override
        public boolean removeAll(Collection<?> unwanted) {
            return removeIf(unwanted::contains);
        }

        @Override
        public boolean retainAll(Collection<?> wanted) {
            return removeIf(Predicate.not(wanted::contains));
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
        public void clear() {
            map.clear();
        }
    }

    @SuppressWarnings("serial") // It is serializable only by inheritance.
    private static final class WrittenThrough<K, V> extends AbstractMap.SimpleEntry<K, V> {
        private final RemoteSortedMap<K, V> map;

        WrittenThrough(RemoteSortedMap<K, V> map, K key, V value) {
            super(key, value);
            this.map = map;
        }

        @Override
        public V setValue(V value) {
            map.put(getKey(), value);
            return super.setValue(value);
        }
    }
}
