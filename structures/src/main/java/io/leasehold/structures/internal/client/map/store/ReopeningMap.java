package io.leasehold.structures.internal.client.map.store;

import io.leasehold.structures.MapOptions;
import io.leasehold.structures.internal.client.handle.Replaceable;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.change.Remapping;
import io.leasehold.structures.internal.client.map.change.ScannedEntry;
import io.leasehold.structures.internal.client.map.events.EventSource;
import io.leasehold.structures.internal.client.map.state.MapCodecs;
import io.leasehold.structures.internal.format.map.CacheSettings;
import io.leasehold.structures.internal.memory.BulkChange;
import io.leasehold.structures.internal.protocol.map.EventPage;
import io.leasehold.structures.internal.protocol.map.Position;
import io.leasehold.structures.internal.retry.Pacing;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Opens the name of a map again when the map is gone, for caches. The next one may have another layout. Thread-safe.
public final class ReopeningMap<K, V> implements UnreplicatedMap<K, V> {
    private final Replaceable<UnreplicatedMap<K, V>> store;

    public ReopeningMap(Replaceable<UnreplicatedMap<K, V>> store) {
        this.store = store;
    }

    @Override
    public MapCodecs<K, V> codecs() {
        return store.current().codecs();
    }

    @Override
    public MapOptions options() {
        return store.current().options();
    }

    @Override
    public Pacing pacing() {
        return store.current().pacing();
    }

    @Override
    public boolean hasEvents() {
        return store.current().hasEvents();
    }

    @Override
    public int partitions() {
        return store.current().partitions();
    }

    @Override
    public <T extends @Nullable Object> T onPartition(int index, Function<DirectMap<K, V>, T> use) {
        // The next map may have fewer.
        return store.<T>apply(map -> map.onPartition(Math.min(index, map.partitions() - 1), use));
    }

    @Override
    public CompletableFuture<Optional<EventPage>> parkRead(int partition, Position after, long lingerNanos) {
        UnreplicatedMap<K, V> map = store.current();
        return partition < map.partitions() ? map.parkRead(partition, after, lingerNanos) : EventSource.noPage();
    }

    @Override
    public <T extends @Nullable Object> T onKey(byte[] key, Function<DirectMap<K, V>, T> use) {
        return store.<T>apply(map -> map.onKey(key, use));
    }

    @Override
    public int partitionOf(byte[] key) {
        return store.current().partitionOf(key);
    }

    @Override
    public void configure(CacheSettings stated) {
        store.run(map -> map.configure(stated));
    }

    @Override
    public void requireCurrentNodes(String obstacle) {
        store.run(map -> map.requireCurrentNodes(obstacle));
    }

    @Override
    public void endLoads() {
        store.run(MapStore::endLoads);
    }

    @Override
    public boolean clearAtNodes(BulkChange removals) {
        return store.apply(map -> map.clearAtNodes(removals));
    }

    @Override
    public void clearNearCache() {
        store.current().clearNearCache();
    }

    @Override
    public @Nullable V get(K key) {
        return store.<@Nullable V>apply(map -> map.get(key));
    }

    @Override
    public Change<V> run(String operation, K key, Change<V> change) {
        return store.apply(map -> map.run(operation, key, change));
    }

    @Override
    public Remapping<V> run(String operation, K key, Remapping<V> remapping) {
        return store.apply(map -> map.run(operation, key, remapping));
    }

    @Override
    public void run(Changes<K, V> changes) {
        store.run(map -> map.run(changes));
    }

    @Override
    public void runAll(String operation, List<K> keys, List<Remapping<V>> remappings) {
        store.run(map -> map.runAll(operation, keys, remappings));
    }

    @Override
    public long count() {
        return store.apply(MapStore::count);
    }

    @Override
    public Supplier<List<ScannedEntry<K, V>>> scan() {
        return scan(MapStore::scan);
    }

    @Override
    public Supplier<List<ScannedEntry<K, V>>> scanOf(int partition) {
        return scan(map -> map.scanOf(Math.min(partition, map.partitions() - 1)));
    }

    /// A scan stays on the map that its first step has reached.
    private Supplier<List<ScannedEntry<K, V>>> scan(Function<UnreplicatedMap<K, V>, Supplier<List<ScannedEntry<K, V>>>> begin) {
        List<Supplier<List<ScannedEntry<K, V>>>> begun = new ArrayList<>(1);
        return () -> !begun.isEmpty() ? begun.getFirst().get() : store.apply(map -> {
            Supplier<List<ScannedEntry<K, V>>> groups = begin.apply(map);
            List<ScannedEntry<K, V>> first = groups.get();
            begun.add(groups);
            return first;
        });
    }

    @Override
    public void close() {
        store.last().close();
    }

    @Override
    public @Nullable String obstacleToMapping() {
        return store.<@Nullable String>apply(MapStore::obstacleToMapping);
    }
}
