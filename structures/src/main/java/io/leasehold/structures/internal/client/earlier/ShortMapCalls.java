package io.leasehold.structures.internal.client.earlier;

import io.leasehold.structures.internal.client.map.called.MapCalls;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.change.MapPath;
import io.leasehold.structures.internal.client.map.change.Remapping;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Has the node run the changes of short entries, as a node of 0.4.0 can, and leaves all else to the `rest`. Thread-safe.
record ShortMapCalls<K, V>(MapCalls<K, V> calls, Supplier<? extends MapPath<K, V>> rest) implements MapPath<K, V> {
    @Override
    public @Nullable V get(K key) {
        return calls.get(key, left -> rest.get().get(left));
    }

    @Override
    public void runBatch(String operation, List<K> keys, List<Change<V>> changes, int first, int end) {
        if (!calls.tryRun(keys, changes, first, end)) {
            rest.get().runBatch(operation, keys, changes, first, end);
        }
    }

    @Override
    public void runAll(String operation, List<K> keys, List<Remapping<V>> remappings) {
        rest.get().runAll(operation, keys, remappings);
    }

    @Override
    public long count() {
        return rest.get().count();
    }
}
