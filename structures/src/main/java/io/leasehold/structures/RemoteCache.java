package io.leasehold.structures;

import io.leasehold.rdma.internal.shared.InternalApi;
import io.leasehold.structures.internal.handle.Share;
import io.leasehold.structures.internal.map.Change;
import io.leasehold.structures.internal.map.DirectMap;
import io.leasehold.structures.internal.map.Load;
import io.leasehold.structures.internal.map.MapStore;
import io.leasehold.structures.internal.map.UnreplicatedMap;
import io.leasehold.structures.internal.map.managed.Counts;
import io.leasehold.structures.internal.map.managed.ManagedCalls;
import io.leasehold.structures.internal.map.managed.ManagedMap;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.structures.internal.value.Expected;
import io.leasehold.structures.internal.value.Stored;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A bounded map in the memory of a node or a cluster, which evicts the entries that are least likely to be read again. Thread-safe.
///
/// ```java
/// RemoteCache<Long, String> names = client.cache("names", Codec.LONG, Codec.UTF_8).maximumSize(100_000).open();
/// String name = names.get(17L, database::nameOf);
/// ```
///
/// It has the guarantees and the failures of a [RemoteHashMap], except that an entry may be gone at any time after it was written. In
/// return, no write fails for a lack of memory. A key and its value have up to 1 MiB together.
///
/// @param <K> the keys
/// @param <V> the values
public final class RemoteCache<K, V> implements AutoCloseable {
    private final Share<MapStore<K, V>> share;
    private final RemoteHashMap<K, V> map;

    RemoteCache(String name, Share<MapStore<K, V>> share) {
        this.share = share;
        map = new RemoteHashMap<>(name, share);
    }

    private UnreplicatedMap<K, V> store() {
        return (UnreplicatedMap<K, V>) share.get();
    }

    /// The name under which the cache was opened.
    public String name() {
        return map.name();
    }

    /// The value of `key`, or `null` if the cache has none.
    public @Nullable V get(K key) {
        return map.get(key);
    }

    /// The value of `key`, which `loader` provides if the cache has none. One caller of all processes loads a key, on its own thread, and
    /// the others wait for it. If that caller throws, or its process dies or pauses for 3 s, another one loads.
    ///
    /// A write or removal of the key during the load wins: the caller gets the loaded value, but the cache does not keep it.
    ///
    /// @return `null` if the loader has returned that, which is not stored
    /// @throws io.leasehold.lease.LeaseConflictException if another caller's loader takes longer than this handle's timeout
    public @Nullable V get(K key, Function<? super K, ? extends @Nullable V> loader) {
        Objects.requireNonNull(loader, "loader");
        V value = map.get(key);
        return value != null ? value : new Load<>(store(), key).run(name(), () -> loader.apply(key));
    }

    /// Stores a value.
    public void put(K key, V value) {
        map.set(key, value);
    }

    /// Stores a value with a time to live in place of [CacheBuilder#expireAfterWrite].
    ///
    /// @param timeToLive 1 ms to [MapOptions#TIME_TO_LIVE_MAX], or zero for the cache's own
    public void put(K key, V value, Duration timeToLive) {
        map.set(key, value, timeToLive);
    }

    /// Gives an entry a new time to live as [#put(Object, Object, Duration)] would, without an event. Returns whether there is one.
    public boolean expire(K key, Duration timeToLive) {
        long lifeNanos = MapOptions.lifeNanos(timeToLive);
        byte[] encoded = ArrayCodec.encode(store().codecs().keys(), Objects.requireNonNull(key, "key"));
        return store().onKey(encoded, partition -> partition.retime(encoded, lifeNanos));
    }

    /// Replaces a value that has the encoding of `expected`, and leaves the entry's time to live as it is.
    @InternalApi
    public boolean replaceKeepingExpiry(K key, V expected, V value) {
        Codec<V> values = store().codecs().values();
        Expected same = Expected.exactly(Stored.encode(values, expected));
        return store().run("replace", key, Change.replace(values, same, value, ManagedMap.KEEP_LIFE)).hasChanged();
    }

    /// Removes the entry of `key`, and returns whether there was one.
    public boolean remove(K key) {
        return map.delete(key);
    }

    /// Removes all entries, and keeps the loads that are under way from being stored. Entries that are written meanwhile may stay.
    public void clear() {
        for (int i = 0; i < store().partitions(); i++) {
            ByteBuffer _ = store().onPartition(i, partition -> partition.update("clear", ManagedCalls.endLoads()));
        }
        map.clear();
    }

    /// The statistics, for a round trip to each partition.
    public CacheStats stats() {
        return new CacheStats(IntStream.range(0, store().partitions()).mapToObj(i -> store().onPartition(i, DirectMap::counts))
                .reduce(Counts::plus).orElseThrow());
    }

    /// See [RemoteHashMap#listen].
    public Subscription listen(Consumer<? super MapEvent<K, V>> listener, Runnable onMissed) {
        return map.listen(listener, onMissed);
    }

    /// The same cache with all operations of a map: conditional, bulk and asynchronous ones, and iterators. A time to live of zero stands
    /// for the cache's own there too. Closing either closes both.
    public RemoteHashMap<K, V> asMap() {
        return map;
    }

    /// Closes this handle. The cache stays.
    @Override
    public void close() {
        map.close();
    }

    @Override
    public String toString() {
        return "cache '" + name() + "'";
    }
}
