package io.leasehold.structures.internal.client.map.store;

import com.dynatrace.hash4j.hashing.Hashing;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.change.KeyFold;
import io.leasehold.structures.internal.memory.BulkChange;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Has a store run changes so that those of one key take effect in their order. It allocates only for keys that repeat. Not thread-safe.
public final class OrderedChanges<K, V> {
    private static final int NONE = -1;
    /// 2^32 divided by the golden ratio.
    private static final int SPREAD = 0x9e3779b9;

    private final MapStore.Changes<K, V> round = new MapStore.Changes<>();
    // These count from the first change of the group.
    /// For each key, by its hash, its last change so far.
    private int[] table = {};
    private int[] hashes = {};
    private int[] successors = {};
    /// The first change of each key that has not run.
    private int[] fronts = {};
    private int keys;

    /// A failure leaves undone the changes that have to follow a failed one, and perhaps those that follow others.
    public void run(MapStore<K, V> store, MapStore.Changes<K, V> group) {
        link(store.codecs().keys(), group);
        if (keys == group.to - group.from) {
            store.run(group);
        } else {
            while (keys > 0) {
                runRound(store, group);
            }
        }
    }

    private void link(Codec<K> codec, MapStore.Changes<K, V> group) {
        int count = group.to - group.from;
        int slots = 4 * Integer.highestOneBit(count);
        if (table.length < slots) {
            table = new int[slots];
            hashes = new int[slots / 2];
            successors = new int[slots / 2];
            fronts = new int[slots / 2];
        }
        Arrays.fill(table, 0, slots, NONE);
        keys = 0;
        for (int i = 0; i < count; i++) {
            K key = group.keys.get(group.from + i);
            hashes[i] = isPlain(codec) ? key.hashCode() : Hashing.xxh3_64().hashBytesToInt(keyBytes(codec, group, i));
            successors[i] = NONE;
            int slot = (hashes[i] * SPREAD) >>> Integer.numberOfLeadingZeros(slots - 1);
            while (table[slot] != NONE && !(hashes[table[slot]] == hashes[i] && isSame(codec, group, table[slot], i))) {
                slot = (slot + 1) & (slots - 1);
            }
            if (table[slot] == NONE) {
                fronts[keys++] = i;
            } else {
                successors[table[slot]] = i;
            }
            table[slot] = i;
        }
    }

    /// Whether keys have the same encoding exactly if they are equal.
    private static boolean isPlain(Codec<?> codec) {
        return codec.equals(Codec.LONG) || codec.equals(Codec.INT) || codec.equals(Codec.UTF_8) || codec.equals(Codec.UUID_16);
    }

    private byte[] keyBytes(Codec<K> codec, MapStore.Changes<K, V> group, int index) {
        return group.changes.get(group.from + index).keyBytes(codec, group.keys.get(group.from + index));
    }

    private boolean isSame(Codec<K> codec, MapStore.Changes<K, V> group, int one, int other) {
        return isPlain(codec) ? group.keys.get(group.from + one).equals(group.keys.get(group.from + other))
                : Arrays.equals(keyBytes(codec, group, one), keyBytes(codec, group, other));
    }

    /// Runs one step for each key.
    private void runRound(MapStore<K, V> store, MapStore.Changes<K, V> group) {
        round.operation = group.operation;
        round.isLoad = group.isLoad;
        List<KeyFold<V>> folds = new ArrayList<>();
        RuntimeException failure = null;
        try {
            int left = 0;
            for (int i = 0; i < keys; i++) {
                int next = addStep(store, group, fronts[i], folds);
                if (next != NONE) {
                    fronts[left++] = next;
                }
            }
            keys = left;
            store.run(round);
        } catch (RuntimeException e) {
            failure = e;
        } finally {
            round.clear();
        }
        List<RuntimeException> undecodable = new ArrayList<>();
        folds.stream().filter(fold -> fold.step().isDone()).forEach(fold -> fold.conclude((e, _) -> undecodable.add(e)));
        for (RuntimeException e : undecodable) {
            failure = BulkChange.joined(failure, e);
        }
        if (failure != null) {
            throw failure;
        }
    }

    /// Adds the step that begins with a change, and returns the first of its key that is left.
    private int addStep(MapStore<K, V> store, MapStore.Changes<K, V> group, int first, List<KeyFold<V>> folds) {
        Change<V> step = group.changes.get(group.from + first);
        int next = successors[first];
        if (next != NONE && KeyFold.admits(step, store.hasEvents())) {
            List<Change<V>> members = new ArrayList<>(List.of(step));
            for (; next != NONE && KeyFold.admits(group.changes.get(group.from + next), store.hasEvents()); next = successors[next]) {
                members.add(group.changes.get(group.from + next));
            }
            if (members.size() > 1) {
                folds.add(new KeyFold<>(store.codecs().values(), members));
                step = folds.getLast().step();
            }
        }
        round.add(group.keys.get(group.from + first), step);
        return next;
    }
}
