package io.leasehold.structures;

import io.leasehold.lease.LeaseException;
import io.leasehold.structures.internal.client.handle.Share;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.onesided.MapDriver;
import io.leasehold.structures.internal.client.map.store.MapStore;
import io.leasehold.structures.internal.client.map.store.OrderedChanges;
import io.leasehold.structures.internal.protocol.map.ChangeKind;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Operations on single keys of a [RemoteHashMap], reads and writes mixed, that are carried out together: 64 of them cost about as many
/// round trips as one.
///
/// ```java
/// MapBatch<String, Long> batch = stock.batch();
/// int apples = batch.get("apples");
/// batch.set("pears", 7L);
/// batch.execute();
/// Long left = batch.value(apples);
/// batch.clear();
/// ```
/// Add operations, [#execute()], look at the answers by the positions that adding returned, [#clear()]. Each operation takes effect at
/// some time during `execute()`. Those on one key do so in the order in which they were added, unless the batch only reads. For one
/// thread at a time; a batch that is used again and again allocates nothing for itself, except for a key that repeats.
///
/// @param <K> the keys
/// @param <V> the values
public final class MapBatch<K, V> {
    /// A load leaves its attachment after so many keys, so that a sweep need not wait for all of it.
    static final int LOAD_KEYS = 16 * MapDriver.BATCH_KEYS;

    private final Share<MapStore<K, V>> store;
    private final MapStore.Changes<K, V> group = new MapStore.Changes<>();
    private final Codec<V> codec;
    private final long lifeNanos;
    /// Those that are added, and behind them changes that wait for their next use.
    private final List<K> keys = group.keys;
    private final List<Change<V>> changes = group.changes;
    private @Nullable OrderedChanges<K, V> order;
    private boolean wasExecuted;

    MapBatch(Share<MapStore<K, V>> store, Codec<V> codec, long lifeNanos) {
        this.store = store;
        this.codec = codec;
        this.lifeNanos = lifeNanos;
    }

    /// Adds [RemoteHashMap#get(Object)]; [#value(int)] has what it returns.
    ///
    /// @return its position
    public int get(K key) {
        return add(key, ChangeKind.GET, null, 0);
    }

    /// Adds [RemoteHashMap#put(Object, Object)]; [#value(int)] has what it returns.
    ///
    /// @return its position
    public int put(K key, V value) {
        return add(key, ChangeKind.PUT, Objects.requireNonNull(value, "value"), lifeNanos);
    }

    /// Adds [RemoteHashMap#set(Object, Object)], which is faster than [#put] as it does not read the value before.
    ///
    /// @return its position
    public int set(K key, V value) {
        return add(key, ChangeKind.SET, Objects.requireNonNull(value, "value"), lifeNanos);
    }

    /// As [#set(Object, Object)], for a time.
    ///
    /// @param timeToLive 1 ms to [MapOptions#TIME_TO_LIVE_MAX], or zero for ever
    public int set(K key, V value, Duration timeToLive) {
        return add(key, ChangeKind.SET, Objects.requireNonNull(value, "value"), MapOptions.lifeNanos(timeToLive));
    }

    /// Adds [RemoteHashMap#putIfAbsent(Object, Object)]; [#value(int)] has what it returns.
    ///
    /// @return its position
    public int putIfAbsent(K key, V value) {
        return add(key, ChangeKind.PUT_IF_ABSENT, Objects.requireNonNull(value, "value"), lifeNanos);
    }

    /// Adds [RemoteHashMap#remove(Object)]; [#value(int)] has what it returns.
    ///
    /// @return its position
    public int remove(K key) {
        return add(key, ChangeKind.REMOVE, null, 0);
    }

    /// Adds [RemoteHashMap#delete(Object)]; [#hasChanged(int)] has what it returns.
    ///
    /// @return its position
    public int delete(K key) {
        return add(key, ChangeKind.DELETE, null, 0);
    }

    int add(K key, ChangeKind kind, @Nullable V value, long life) {
        if (wasExecuted) {
            throw new IllegalStateException("the batch was executed: clear it first");
        }
        int position = keys.size();
        keys.add(Objects.requireNonNull(key, "key"));
        if (position == changes.size()) {
            changes.add(Change.get(codec));
        }
        changes.get(position).become(kind, value, life);
        return position;
    }

    /// The number of operations added.
    public int size() {
        return keys.size();
    }

    /// Carries all of them out, 64 at a time. A batch that only reads may take more together.
    ///
    /// @throws LeaseException the first failure, one that leaves an operation in doubt before all others. The rest of the 64 are carried
    ///         out as far as they can be, except for later ones on a key that repeats. Those behind them are not begun.
    public void execute() {
        boolean writes = Change.anyWrites(changes, 0, keys.size());
        execute("batch", !writes && isWorthALoad(), writes);
    }

    /// As [#execute()], but faster for many insertions, as [RemoteHashMap#putAll] is. A failure may leave any of the operations undone.
    public void load() {
        execute("batch", keys.size() > MapDriver.BATCH_KEYS, Change.anyWrites(changes, 0, keys.size()));
    }

    private boolean isWorthALoad() {
        return keys.size() > MapDriver.BATCH_KEYS && store.get().loadsAll();
    }

    /// As [#load()], in any order.
    ///
    /// @param name for messages
    void load(String name) {
        execute(name, keys.size() > MapDriver.BATCH_KEYS, false);
    }

    private void execute(String name, boolean isLoad, boolean isOrdered) {
        if (wasExecuted) {
            throw new IllegalStateException("the batch was executed already: clear it first");
        }
        wasExecuted = true;
        try {
            group.operation = name;
            group.isLoad = isLoad;
            for (group.from = 0; group.from < keys.size(); group.from = group.to) {
                group.to = Math.min(keys.size(), group.from + (isLoad ? store.get().loadKeys(LOAD_KEYS) : MapDriver.BATCH_KEYS));
                if (isOrdered) {
                    order = order != null ? order : new OrderedChanges<>();
                    order.run(store.get(), group);
                } else {
                    store.get().run(group);
                }
            }
        } catch (LeaseException e) {
            throw changes.stream().anyMatch(Change::hasChanged) ? e.afterPartialEffect() : e;
        }
    }

    /// What the operation at `position` returned, or the value that it found, `null` if there was none; nothing of [#set] and
    /// [#delete], which do not look.
    public @Nullable V value(int position) {
        return executed(position).previous();
    }

    /// Whether the operation at `position` has changed the map.
    public boolean hasChanged(int position) {
        return executed(position).hasChanged();
    }

    K key(int position) {
        return keys.get(position);
    }

    private Change<V> executed(int position) {
        if (!wasExecuted) {
            throw new IllegalStateException("the batch was not executed");
        }
        return changes.get(Objects.checkIndex(position, keys.size()));
    }

    /// Forgets operations and answers.
    public void clear() {
        for (int i = 0; i < keys.size(); i++) {
            changes.get(i).become(ChangeKind.GET, null, 0);
        }
        keys.clear();
        wasExecuted = false;
    }
}
