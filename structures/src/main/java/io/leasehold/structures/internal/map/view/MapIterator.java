package io.leasehold.structures.internal.map.view;

import io.leasehold.structures.internal.map.MapScan;
import io.leasehold.structures.internal.value.Stored;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The iterator behind all views of a map: weakly consistent, as those of [java.util.concurrent.ConcurrentHashMap].
final class MapIterator<K, V> implements Iterator<MapEntry<K, V>> {
    private final StoredEntries<K, V> entries;
    private final Supplier<List<MapScan.Found<K, V>>> scan;
    private List<MapScan.Found<K, V>> group = List.of();
    private int position;
    private @Nullable Stored<K> last;

    MapIterator(StoredEntries<K, V> entries, Supplier<List<MapScan.Found<K, V>>> scan) {
        this.entries = entries;
        this.scan = scan;
    }

    @Override
    public boolean hasNext() {
        if (position == group.size()) {
            group = scan.get();
            position = 0;
        }
        return !group.isEmpty();
    }

    @Override
    public MapEntry<K, V> next() {
        if (!hasNext()) {
            throw new NoSuchElementException("the map has no more entries");
        }
        MapScan.Found<K, V> found = group.get(position++);
        last = found.key();
        return new MapEntry<>(entries, found.key(), found.value());
    }

    @Override
    public void remove() {
        if (last == null) {
            throw new IllegalStateException("there is no entry to remove: next() was not called since the last remove()");
        }
        entries.delete(last);
        last = null;
    }
}
