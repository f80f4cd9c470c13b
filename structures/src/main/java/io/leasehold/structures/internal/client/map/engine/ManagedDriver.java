package io.leasehold.structures.internal.client.map.engine;

import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.protocol.map.Action;
import io.leasehold.structures.internal.retry.RetryBudget;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.structures.internal.value.Expected;
import io.leasehold.structures.internal.value.Stored;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Carries out the operations of a managed map. Writes are always calls, and reads take the handle's path. Thread-safe.
public record ManagedDriver<K, V>(MapEngine<K, V> map, ReadReports<K, V> reports) {
    /// A removal that expects this value changes nothing, but ends a load of its key as any write does.
    private static final MemorySegment NO_VALUE =
            MemorySegment.ofArray(HexFormat.of().parseHex("9c1d5e77b04a43f2a6e8d3017fb52c9e48a07b6d13f9c25e80d4a1376be9f05c"));

    public @Nullable V get(K key) {
        if (calls().isReady(false, 1)) {
            Change<V> get = Change.get(values());
            calls().run(List.of(key), List.of(get), 0, 1);
            if (get.isDone()) {
                return get.previous();
            }
        }
        V value = map.driver().getOneSidedly(key);
        noteRead(key, value != null);
        return value;
    }

    private void noteRead(K key, boolean isHit) {
        if (map.isCache()) {
            reports.add(isHit, isHit ? hashOf(key, null) : 0, map.context().root().traits());
        }
        reports.keepNearCache(map.context());
    }

    /// Carries out those of the changes that are not done, in any order.
    public void run(String operation, List<K> keys, List<Change<V>> changes) {
        boolean writes = false;
        for (int i = 0; i < changes.size() && !writes; i++) {
            writes = changes.get(i).writes();
        }
        try {
            if (calls().isReady(writes, keys.size()) || (writes && map.link().open())) {
                calls().run(keys, changes, 0, keys.size());
            }
            if (firstUndone(changes, 0) < changes.size()) {
                finish(operation, keys, changes, writes);
            }
        } finally {
            invalidate(keys, changes);
        }
    }

    private void finish(String operation, List<K> keys, List<Change<V>> changes, boolean writes) {
        List<Integer> left = IntStream.range(0, keys.size()).filter(i -> !changes.get(i).isDone()).boxed().toList();
        if (writes) {
            // An equal value may have other bytes, which only the client can tell.
            decide(operation, keys, changes, left.stream().filter(i -> changes.get(i).kind().compares()).toList());
            callAll(operation, keys, changes);
            return;
        }
        for (int from = 0; from < keys.size(); from += MapDriver.BATCH_KEYS) {
            map.driver().runOneSidedly(operation, keys, changes, from, Math.min(keys.size(), from + MapDriver.BATCH_KEYS));
        }
        left.stream().filter(i -> changes.get(i).isGet()).forEach(i -> noteRead(keys.get(i), changes.get(i).wasPresent()));
    }

    public void runAll(String operation, List<K> keys, List<Remapping<V>> remappings) {
        try {
            decide(operation, keys, remappings, IntStream.range(0, keys.size()).filter(i -> !remappings.get(i).isDone()).boxed().toList());
        } finally {
            invalidate(keys, remappings);
        }
    }

    /// Reads the entries at these indices, asks their intents, and changes those that still have the same bytes, until all are done.
    private void decide(String operation, List<K> keys, List<? extends Intent<V>> intents, List<Integer> indices) {
        map.context().memory().requireWritable();
        RetryBudget budget = map.context().budget(operation);
        List<Decision> open = indices.stream().map(i -> new Decision(keys.get(i), intents.get(i))).collect(Collectors.toList());
        for (int losses = 0; !open.isEmpty(); losses++) {
            if (losses > 0) {
                budget.lostRace();
                RetryBudget.pauseForRival(map.context().memory(), losses);
            }
            List<K> some = open.stream().map(decision -> decision.key).toList();
            callAll(operation, some, open.stream().map(Decision::read).toList());
            List<Change<V>> writes = open.stream().map(Decision::write).toList();
            try {
                callAll(operation, some, writes);
            } finally {
                open.removeIf(Decision::conclude);
            }
        }
    }

    /// One intent on its way through [#decide].
    private final class Decision {
        final K key;
        private final Intent<V> intent;
        private @Nullable MemorySegment found;
        private boolean isEndingLoad;
        private Change<V> step = Change.get(values());

        Decision(K key, Intent<V> intent) {
            this.key = key;
            this.intent = intent;
        }

        Change<V> read() {
            found = null;
            isEndingLoad = false;
            return next(Change.contains(values(), bytes -> {
                found = bytes;
                return true;
            }));
        }

        /// Returns the read, which is done, if there is nothing to change.
        Change<V> write() {
            if (found == null) {
                return intent.absent() != Action.KEEP ? next(Change.putIfAbsent(values(), intent.value(), intent.lifeNanos()))
                        : map.isCache() ? endLoad() : step;
            }
            Expected same = new Expected(found, _ -> false);
            return switch (intent.present(found)) {
                case KEEP -> step;
                case WRITE -> next(Change.replace(values(), same, intent.value(), intent.lifeNanos()).writing(intent.storedValue()));
                case REMOVE -> next(Change.remove(values(), same));
            };
        }

        /// A load may have stored its value since the read, and the intent then has to see that.
        private Change<V> endLoad() {
            isEndingLoad = true;
            return next(Change.remove(values(), new Expected(NO_VALUE, bytes -> {
                found = bytes;
                return false;
            })));
        }

        private Change<V> next(Change<V> change) {
            MemorySegment stored = intent.storedKey();
            step = stored == null ? change : change.at(new Stored<>(key, stored));
            return step;
        }

        boolean conclude() {
            boolean isDone = step.isDone() && (isEndingLoad ? found == null : step.hasChanged() || !step.writes());
            if (isDone) {
                intent.done();
            }
            return isDone;
        }
    }

    /// Each change gets the whole timeout, as the steps of any bulk operation do.
    private void callAll(String operation, List<K> keys, List<Change<V>> changes) {
        for (int next = firstUndone(changes, 0); next < changes.size(); next = firstUndone(changes, next)) {
            int from = next;
            Change<V> _ = map.<Change<V>>insist(operation, () -> {
                calls().run(keys, changes, from, changes.size());
                return changes.get(from).isDone() ? changes.get(from) : null;
            });
        }
    }

    private int firstUndone(List<Change<V>> changes, int from) {
        int index = from;
        while (index < changes.size() && changes.get(index).isDone()) {
            index++;
        }
        return index;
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

    private MapCalls<K, V> calls() {
        return map.driver().calls();
    }

    private Codec<V> values() {
        return map.context().codecs().values();
    }
}
