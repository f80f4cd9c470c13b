package io.leasehold.structures.internal.map;

import io.leasehold.structures.MapOptions;
import io.leasehold.structures.internal.handle.Calls;
import io.leasehold.structures.internal.handle.Handle;
import io.leasehold.structures.internal.handle.Pinned;
import io.leasehold.structures.internal.map.layout.MapRoot;
import io.leasehold.structures.internal.map.state.MapCodecs;
import io.leasehold.structures.internal.map.state.MapContext;
import io.leasehold.structures.internal.retry.Pacing;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A map whose handle changes the entries in remote memory itself, or has the node do the same by calls. Thread-safe.
public final class DirectMap<K, V> implements MapStore<K, V> {
    private final Calls<MapEngine<K, V>> calls;
    private final JanitorTimer<K, V> janitor;

    public DirectMap(Calls<MapEngine<K, V>> calls) {
        this.calls = calls;
        janitor = new JanitorTimer<>(calls);
    }

    Handle<MapEngine<K, V>> handle() {
        return calls.handle();
    }

    private MapContext<K, V> context() {
        return handle().engine().context();
    }

    @Override
    public MapCodecs<K, V> codecs() {
        return context().codecs();
    }

    @Override
    public MapOptions options() {
        return context().options();
    }

    @Override
    public Pacing pacing() {
        return context().memory();
    }

    @Override
    public @Nullable V get(K key) {
        return calls.call(key, (map, wanted) -> map.driver().get(wanted));
    }

    @Override
    public Change<V> run(String operation, K key, Change<V> change) {
        return calls.call(map -> map.driver().run(operation, key, change));
    }

    @Override
    public Remapping<V> run(String operation, K key, Remapping<V> remapping) {
        return calls.call(map -> map.driver().run(operation, key, remapping));
    }

    @Override
    public void run(Changes<K, V> changes) {
        calls.call(changes, (map, some) -> {
            if (some.isLoad) {
                map.driver().load(some.operation, some.keys.subList(some.from, some.to), some.changes.subList(some.from, some.to));
            } else {
                map.driver().runBatch(some.operation, some.keys, some.changes, some.from, some.to);
            }
            return some;
        });
    }

    @Override
    public void runAll(String operation, List<K> keys, List<Remapping<V>> remappings) {
        calls.run(map -> map.driver().runAll(operation, keys, remappings));
    }

    @Override
    public long count() {
        janitor.checkSoon();
        return calls.call(map -> map.context().counters().count(map.context().budget("mappingCount")));
    }

    @Override
    public Supplier<List<MapScan.Found<K, V>>> scan() {
        Pinned<MapEngine<K, V>> map = new Pinned<>(calls);
        Map<MapRoot, MapScan<K, V>> scans = HashMap.newHashMap(1);
        // The first step may re-create the map, whose shape may then be another.
        return () -> map.call(engine -> scans.computeIfAbsent(engine.context().root(), _ -> new MapScan<>(engine.context()))
                .next(engine.context().memory()));
    }

    void stopJanitor() {
        janitor.close();
    }

    @Override
    public void close() {
        janitor.close();
        calls.close();
    }
}
