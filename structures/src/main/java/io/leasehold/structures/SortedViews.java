package io.leasehold.structures;

import io.leasehold.structures.internal.client.map.view.MapView;
import java.util.AbstractMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// The entries and the values of a [RemoteSortedMap].
final class SortedViews {
    private SortedViews() {
    }

    static final class Entries<K, V> extends MapView.OfSet<Map.Entry<K, V>> {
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

    static final class Values<V> extends MapView<V> {
        private final RemoteSortedMap<?, V> map;

        Values(RemoteSortedMap<?, V> map) {
            super(map);
            this.map = map;
        }

        @Override
        public Iterator<V> iterator() {
            return map.iterator((_, value) -> value);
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
            map.writeBack(getKey(), value);
            return super.setValue(value);
        }
    }
}
