package io.leasehold.structures.internal.client.map.engine;

import io.leasehold.structures.internal.client.map.called.ClientSideUpdates;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.change.Intent;
import io.leasehold.structures.internal.client.map.change.MapPath;
import io.leasehold.structures.internal.client.map.change.Remapping;
import io.leasehold.structures.internal.value.ArrayCodec;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Carries out the operations of a managed map. Writes are always calls, and reads take the handle's path. Thread-safe.
public record ManagedDriver<K, V>(MapEngine<K, V> map, ReadReports<K, V> reports) implements MapPath<K, V> {
    @Override
    public @Nullable V get(K key) {
        return map.calls().get(key, this::getOneSidedly);
    }

    private @Nullable V getOneSidedly(K key) {
        V value = map.oneSided().get(key);
        noteRead(key, value != null);
        return value;
    }

    private void noteRead(K key, boolean isHit) {
        if (map.isCache()) {
            reports.add(isHit, isHit ? hashOf(key, null) : 0, map.context().root().traits());
        }
        reports.keepNearCache(map.context());
    }

    @Override
    public <I extends Intent<V>> I run(String operation, K key, I intent) {
        Intent<V> wanted = intent;
        switch (wanted) {
            case Change<V> change -> run(operation, List.of(key), List.of(change));
            case Remapping<V> remapping -> runAll(operation, List.of(key), List.of(remapping));
        }
        return intent;
    }

    @Override
    public void runBatch(String operation, List<K> keys, List<Change<V>> changes, int first, int end) {
        run(operation, keys.subList(first, end), changes.subList(first, end));
    }

    private void run(String operation, List<K> keys, List<Change<V>> changes) {
        boolean writes = Change.anyWrites(changes, 0, changes.size());
        try {
            if (writes ? map.link().open() : map.link().isReady(false, keys.size())) {
                map.calls().run(keys, changes, 0, keys.size());
            }
            if (firstUndone(changes, 0) < changes.size()) {
                finish(operation, keys, changes, writes);
            }
        } finally {
            invalidate(keys, changes);
        }
    }

    private void finish(String operation, List<K> keys, List<Change<V>> changes, boolean writes) {
        if (writes) {
            decisions().decideComparisons(operation, keys, changes, 0, changes.size());
            callAll(operation, keys, changes);
            return;
        }
        List<Integer> left = IntStream.range(0, keys.size()).filter(i -> !changes.get(i).isDone()).boxed().toList();
        map.oneSided().runBatch(operation, keys, changes, 0, keys.size());
        left.stream().filter(i -> changes.get(i).isGet()).forEach(i -> noteRead(keys.get(i), changes.get(i).wasPresent()));
    }

    @Override
    public void runAll(String operation, List<K> keys, List<Remapping<V>> remappings) {
        try {
            decisions().decide(operation, keys, remappings, IntStream.range(0, keys.size()).filter(i -> !remappings.get(i).isDone()));
        } finally {
            invalidate(keys, remappings);
        }
    }

    @Override
    public long count() {
        return map.path().count();
    }

    private ClientSideUpdates<K, V> decisions() {
        return new ClientSideUpdates<>(map.context(), this::callAll);
    }

    /// Each change gets the whole timeout, as the steps of any bulk operation do.
    private void callAll(String operation, List<K> keys, List<Change<V>> changes) {
        for (int next = firstUndone(changes, 0); next < changes.size(); next = firstUndone(changes, next)) {
            int from = next;
            Change<V> _ = map.<Change<V>>insist(operation, () -> {
                map.calls().run(keys, changes, from, changes.size());
                return changes.get(from).isDone() ? changes.get(from) : null;
            });
        }
    }

    private int firstUndone(List<Change<V>> changes, int from) {
        return Change.firstUndone(changes, from, changes.size());
    }

    /// A handle sees its own writes at once.
    private void invalidate(List<K> keys, List<? extends Intent<V>> intents) {
        for (int i = 0; map.context().near().isOn() && i < keys.size(); i++) {
            if (intents.get(i).writes()) {
                map.context().near().invalidate(hashOf(keys.get(i), intents.get(i).storedKey()));
            }
        }
    }

    private long hashOf(K key, @Nullable MemorySegment stored) {
        return map.context().hasher().hashBytesToLong(
                stored != null ? stored.toArray(ValueLayout.JAVA_BYTE) : ArrayCodec.encode(map.context().codecs().keys(), key));
    }
}
