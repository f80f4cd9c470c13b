package io.leasehold.structures;

import io.leasehold.structures.internal.client.handle.Handle;
import io.leasehold.structures.internal.client.handle.Share;
import io.leasehold.structures.internal.client.map.engine.MapEngine;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.client.map.store.DirectMap;
import io.leasehold.structures.internal.client.queue.DirectQueue;
import io.leasehold.structures.internal.client.queue.QueueEngine;
import io.leasehold.structures.internal.format.queue.QueueShape;
import io.leasehold.structures.internal.memory.Memory;

/// Opens structures on a given memory, without a session.
final class OnMemory {
    private OnMemory() {
    }

    /// Opens the map in `memory`, which it will close.
    static <K, V> RemoteHashMap<K, V> map(Memory memory, String name, Codec<K> keys, Codec<V> values, MapOptions options) {
        return new RemoteHashMap<>(name, Share.sole(name,
                new DirectMap<>(Handle.on(name, memory, MapEngine.of(MapContext.open(name, memory, options, keys, values))))));
    }

    /// A queue on `memory`, which it closes.
    ///
    /// @param isStrict whether a queue that exists must have been created with `options`
    static <E> RemoteQueue<E> queue(Memory memory, String name, Codec<E> codec, QueueOptions options, boolean isStrict) {
        try {
            QueueEngine<E> engine = QueueEngine.open(memory, name, codec, options, AccessPath.ONE_SIDED,
                    isStrict ? QueueShape.Wanted.of(options) : QueueShape.Wanted.NOTHING);
            return new RemoteQueue<>(name, Share.sole(name, new DirectQueue<>(Handle.on(name, memory, engine), options.timeout())), codec,
                    options, () -> 0);
        } catch (RuntimeException e) {
            memory.close();
            throw e;
        }
    }
}
