package io.leasehold.structures.internal.map;

import io.leasehold.structures.internal.handle.Engine;
import io.leasehold.structures.internal.map.resize.Resizer;
import io.leasehold.structures.internal.map.state.MapContext;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.Sweeper;

/// The operations of a map on one memory. Thread-safe.
public record MapEngine<K, V>(MapContext<K, V> context, Resizer resizer, MapDriver<K, V> driver) implements Engine<MapEngine<K, V>> {
    public static <K, V> MapEngine<K, V> of(MapContext<K, V> context) {
        Resizer resizer = new Resizer(context);
        return new MapEngine<>(context, resizer, new MapDriver<>(context, resizer));
    }

    @Override
    public MapEngine<K, V> on(Memory memory) {
        return of(context.on(memory));
    }

    @Override
    public Sweeper sweeper() {
        return new MapSweeper(context, resizer);
    }
}
