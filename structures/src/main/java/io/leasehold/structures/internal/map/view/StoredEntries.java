package io.leasehold.structures.internal.map.view;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.handle.Share;
import io.leasehold.structures.internal.map.Change;
import io.leasehold.structures.internal.map.MapDriver;
import io.leasehold.structures.internal.map.MapScan;
import io.leasehold.structures.internal.map.MapStore;
import io.leasehold.structures.internal.map.Remapping;
import io.leasehold.structures.internal.map.state.MapCodecs;
import io.leasehold.structures.internal.memory.BulkChange;
import io.leasehold.structures.internal.value.Equality;
import io.leasehold.structures.internal.value.Expected;
import io.leasehold.structures.internal.value.Stored;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/// The operations behind a map's views, iterators and bulk methods. Thread-safe.
///
/// They address an entry by the key bytes that a scan read, and detect concurrent writes by the value bytes that it read.
public final class StoredEntries<K, V> implements Iterable<MapEntry<K, V>> {
    private final MapCodecs<K, V> codecs;
    private final Share<MapStore<K, V>> store;
    private final Codec<V> codec;
    private final Equality<K> keys;
    private final Equality<V> values;
    private final long lifeNanos;

    public StoredEntries(Share<MapStore<K, V>> store, long lifeNanos) {
        codecs = store.get().codecs();
        this.store = store;
        this.lifeNanos = lifeNanos;
        codec = codecs.values();
        keys = new Equality<>(codecs.keys());
        values = new Equality<>(codec);
    }

    Equality<K> keys() {
        return keys;
    }

    public Equality<V> values() {
        return values;
    }

    @Override
    public Iterator<MapEntry<K, V>> iterator() {
        return new MapIterator<>(this, store.get().scan());
    }

    private Change<V> run(String name, Stored<K> key, Change<V> change) {
        return store.get().run(name, key.value(), change.at(key));
    }

    /// Writes `value` and returns it as it is stored.
    Stored<V> set(Stored<K> key, V value) {
        Stored<V> stored = Stored.encode(codec, Objects.requireNonNull(value, "value"));
        run("setValue", key, Change.set(codec, value, lifeNanos));
        return stored;
    }

    boolean delete(Stored<K> key) {
        return run("delete", key, Change.delete(codec)).hasChanged();
    }

    boolean contains(Map.Entry<?, ?> entry) {
        return run("contains", keyOf(entry), Change.contains(codec, valueOf(entry))).wasPresent();
    }

    boolean remove(Map.Entry<?, ?> entry) {
        return run("remove", keyOf(entry), Change.remove(codec, valueOf(entry))).hasChanged();
    }

    /// Returns a test for entries that match any member of `wanted`.
    Predicate<MapEntry<K, V>> in(Collection<?> wanted) {
        Map<ByteBuffer, Predicate<MemorySegment>> byKey = new HashMap<>();
        for (Object member : wanted) {
            if (member instanceof Map.Entry<?, ?> entry && entry.getValue() != null && keys.encoding(entry.getKey()) != null) {
                byKey.merge(keyOf(entry).content(), valueOf(entry), Predicate::or);
            }
        }
        return entry -> byKey.getOrDefault(entry.storedKey().content(), _ -> false).test(entry.storedValue().bytes())
                || wanted.contains(entry);
    }

    @SuppressWarnings("unchecked")
    private Stored<K> keyOf(Map.Entry<?, ?> entry) {
        return entry instanceof MapEntry<?, ?> read && hasSameCodecs(read)
                ? (Stored<K>) read.storedKey() : Stored.encode(keys.codec(), (K) entry.getKey());
    }

    private Predicate<MemorySegment> valueOf(Map.Entry<?, ?> entry) {
        Predicate<MemorySegment> isEqual = values.bytesTo(entry.getValue());
        return entry instanceof MapEntry<?, ?> read && hasSameCodecs(read)
                ? bytes -> read.storedValue().hasBytes(bytes) || isEqual.test(bytes) : isEqual;
    }

    private boolean hasSameCodecs(MapEntry<?, ?> entry) {
        return entry.source().codecs.equals(codecs);
    }

    public boolean containsValue(Object value) {
        Predicate<Stored<V>> isEqual = values.to(value);
        return Iterables.any(this, entry -> isEqual.test(entry.storedValue()));
    }

    /// Removes one entry whose value matches `value`.
    boolean removeValue(Object value) {
        Predicate<Stored<V>> isEqual = values.to(value);
        return Iterables.any(this, entry -> isEqual.test(entry.storedValue()) && removeUnchanged(entry));
    }

    /// Removes the entries that `filter` accepts, except those whose value another writer changed after the scan read it.
    boolean removeIf(Predicate<? super MapEntry<K, V>> filter) {
        return removeEach(this, entry -> filter.test(entry) && removeUnchanged(entry));
    }

    private boolean removeUnchanged(MapEntry<K, V> entry) {
        return run("remove", entry.storedKey(), Change.remove(codec, Expected.exactly(entry.storedValue()))).hasChanged();
    }

    /// Removes the entries whose keys `filter` accepts, whatever their values are by then.
    boolean removeKeys(Predicate<Stored<K>> filter) {
        return removeEach(this, entry -> filter.test(entry.storedKey()) && delete(entry.storedKey()));
    }

    /// Applies `removal` to every candidate, and returns whether it succeeded for any.
    public static <T> boolean removeEach(Iterable<T> candidates, Predicate<? super T> removal) {
        return BulkChange.run(bulk -> candidates.forEach(candidate -> bulk.note(removal.test(candidate)))) > 0;
    }

    public void replaceAll(BiFunction<? super K, ? super V, ? extends V> function) {
        BulkChange.run(bulk -> forEach(entry -> {
            Stored<K> key = entry.storedKey();
            Function<V, V> replacement = value -> Objects.requireNonNull(function.apply(key.value(), value), "value");
            Change<V> change = Change.replace(codec, Expected.exactly(entry.storedValue()), replacement.apply(entry.getValue()),
                    lifeNanos);
            if (!run("replaceAll", key, change).hasChanged()) {
                // Another writer came first. The driver retries from the current value until the timeout.
                Remapping<V> remapping = new Remapping<V>(codec, value -> replacement.apply(value), null, lifeNanos).at(key);
                store.get().run("replaceAll", key.value(), remapping);
            }
            bulk.note(true);
        }));
    }

    @SuppressWarnings("unchecked") // The codec fails on a key of another type.
    public boolean deleteKey(Object key) {
        return store.get().run("delete", (K) Objects.requireNonNull(key, "key"), Change.delete(codec)).hasChanged();
    }

    public void clear() {
        Supplier<List<MapScan.Found<K, V>>> scan = store.get().scan();
        BulkChange.run(bulk -> {
            for (List<MapScan.Found<K, V>> group = scan.get(); !group.isEmpty(); group = scan.get()) {
                for (List<MapScan.Found<K, V>> some : Lists.partition(group, MapDriver.BATCH_KEYS)) {
                    MapStore.Changes<K, V> deletions = new MapStore.Changes<>("clear", false);
                    some.forEach(found -> deletions.add(found.key().value(), Change.delete(codec).at(found.key())));
                    try {
                        store.get().run(deletions);
                    } finally {
                        bulk.note(deletions.changes.stream().anyMatch(Change::hasChanged));
                    }
                }
            }
        });
    }
}
