package io.leasehold.structures.internal.client.earlier;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.map.called.MapCalls;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.change.Intent;
import io.leasehold.structures.internal.client.map.change.MapPath;
import io.leasehold.structures.internal.client.map.change.Remapping;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Has the node run the changes of short entries, as a node of 0.4.0 can, and leaves all else to the `rest`. Thread-safe.
record ShortMapCalls<K, V>(MapCalls<K, V> calls, Codec<V> values, Supplier<? extends MapPath<K, V>> rest) implements MapPath<K, V> {
    @Override
    public @Nullable V get(K key) {
        Change<V> get = Change.get(values);
        return calls.tryRun(List.of(key), List.of(get), 0, 1) ? get.previous() : rest.get().get(key);
    }

    @Override
    public <I extends Intent<V>> I run(String operation, K key, I intent) {
        Intent<V> wanted = intent;
        switch (wanted) {
            case Change<V> change -> runBatch(operation, List.of(key), List.of(change), 0, 1);
            case Remapping<V> remapping -> runAll(operation, List.of(key), List.of(remapping));
        }
        return intent;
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
