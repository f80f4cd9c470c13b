package io.leasehold.jcache;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.leasehold.structures.RemoteCache;
import java.lang.System.Logger.Level;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import javax.cache.CacheException;
import org.jspecify.annotations.Nullable;

/// The reads of a cache, and the loads of what they miss. An entry that this release cannot decode is a miss. Thread-safe.
final class Lookups<K, V> {
    private static final System.Logger LOG = System.getLogger(Lookups.class.getName());

    private final CacheLink link;
    private final Encoding<V> values;
    private final Entries entries;
    private final Backend<K, V> backend;
    private final Listeners<K, V> listeners;
    private final KeyLocks locks;
    private final Statistics statistics;
    private final AtomicBoolean hasWarned = new AtomicBoolean();

    Lookups(CacheLink link, Encoding<V> values, Entries entries, Backend<K, V> backend, Listeners<K, V> listeners,
            KeyLocks locks, Statistics statistics) {
        this.link = link;
        this.values = values;
        this.entries = entries;
        this.backend = backend;
        this.listeners = listeners;
        this.locks = locks;
        this.statistics = statistics;
    }

    @Nullable V tryDecode(byte @Nullable [] stored) {
        try {
            return stored == null ? null : values.decode(stored);
        } catch (CacheException e) {
            LOG.log(hasWarned.getAndSet(true) ? Level.DEBUG : Level.WARNING, "an entry of the " + link + " counts as missing", e);
            return null;
        }
    }

    @Nullable V get(K key, byte[] encoded) {
        if (!backend.isReadThrough()) {
            link.settle(List.of(encoded));
            return found(encoded, statistics.gets.timing(() -> link.remote().get(encoded)));
        }
        if (link.isBehind(List.of(encoded))) {
            statistics.noteRead(false);
            return backend.readThrough(key);
        }
        Load load = new Load(Map.of(key, encoded), _ -> Maps.filterValues(Collections.singletonMap(key, backend.readThrough(key)),
                Objects::nonNull), true);
        return statistics.gets.timing(() -> load.run(_ -> Collections.singletonMap(encoded, getOrLoad(encoded, load)))).get(key);
    }

    @SuppressWarnings("NullAway") // It overlooks that a loader may return null when the values are arrays.
    private byte @Nullable [] getOrLoad(byte[] key, Load load) {
        return link.remote().get(key, _ -> load.fetch(List.of(key)).get(key));
    }

    Map<K, V> getAll(Map<K, byte[]> encoded) {
        if (backend.isReadThrough() && link.isBehind(encoded.values())) {
            encoded.keySet().forEach(_ -> statistics.noteRead(false));
            return backend.loadAll(encoded.keySet());
        }
        if (backend.isReadThrough()) {
            return statistics.gets.timing(new Load(encoded, backend::loadAll, true)::run);
        }
        Map<K, byte[]> stored = statistics.gets.timing(() -> readAll(encoded));
        Map<K, V> found = new HashMap<>();
        encoded.forEach((key, bytes) -> found.computeIfAbsent(key, _ -> found(bytes, stored.get(key))));
        return found;
    }

    private @Nullable V found(byte[] key, byte @Nullable [] stored) {
        V value = tryDecode(stored);
        noteRead(key, value == null ? null : stored);
        return value;
    }

    void noteRead(byte[] key, byte @Nullable [] stored) {
        statistics.noteRead(stored != null);
        if (stored != null) {
            entries.noteAccess(key, stored);
        }
    }

    private Map<K, byte[]> readAll(Map<K, byte[]> encoded) {
        link.settle(encoded.values());
        Function<byte[], byte @Nullable []> stored = link.remote().asMap().getAll(encoded.values())::get;
        Map<K, byte[]> found = new HashMap<>();
        encoded.forEach((key, bytes) -> found.computeIfAbsent(key, _ -> stored.apply(bytes)));
        return found;
    }

    void loadAll(Map<K, byte[]> encoded, boolean replaces) {
        Map<K, byte[]> stored = readAll(encoded);
        Map<K, V> _ = new Load(Maps.filterKeys(encoded, key -> !stored.containsKey(key)), backend::loadAll, false).run();
        Collection<byte[]> present = Maps.filterKeys(encoded, stored::containsKey).values();
        if (replaces) {
            listeners.announcing(present, () -> locks.holding(backend.isWriteThrough() ? present : List.of(), () -> {
                backend.loadAll(stored.keySet()).forEach((key, value) -> reload(Objects.requireNonNull(encoded.get(key)),
                        Objects.requireNonNull(stored.get(key)), values.encode(value)));
                return true;
            }));
        }
    }

    /// A write or a removal since `stored` was read wins.
    private void reload(byte[] key, byte[] stored, byte[] loaded) {
        if (RemoteCache.takes(key.length, loaded.length)) {
            boolean _ = entries.trySet(key, stored, loaded, false);
        } else {
            entries.drop(key, stored);
        }
    }

    /// One read with a loader.
    private final class Load {
        private final Map<K, byte[]> encoded;
        private final Function<Set<K>, Map<K, V>> loader;
        private final boolean isCounted;
        private final IdentityHashMap<byte[], K> keys = new IdentityHashMap<>();
        /// The keys for which this caller has run the loader.
        private final Set<K> missed = new HashSet<>();
        private boolean mayHaveStored;

        Load(Map<K, byte[]> encoded, Function<Set<K>, Map<K, V>> loader, boolean isCounted) {
            this.encoded = encoded;
            this.loader = loader;
            this.isCounted = isCounted;
            encoded.forEach((key, bytes) -> keys.put(bytes, key));
        }

        Map<K, V> run() {
            return run(wanted -> link.remote().getAll(wanted, this::fetch));
        }

        Map<K, V> run(Function<Collection<byte[]>, Map<byte[], byte @Nullable []>> read) {
            Map<K, V> found = new HashMap<>();
            Map<K, byte[]> open = encoded;
            // The first round removes what it cannot decode, and the second replaces it.
            for (int round = 0; round < 2 && !open.isEmpty(); round++) {
                Collection<byte[]> wanted = open.values();
                Map<byte[], byte @Nullable []> stored = listeners.announcing(wanted, () -> read.apply(wanted), () -> mayHaveStored);
                open = new HashMap<>(open);
                open.entrySet().removeIf(key -> take(key.getKey(), key.getValue(), stored.get(key.getValue()), found));
            }
            if (!open.isEmpty()) {
                found.putAll(loader.apply(open.keySet()));
            }
            return found;
        }

        /// Returns false if the entry cannot be decoded.
        private boolean take(K key, byte[] bytes, byte @Nullable [] stored, Map<K, V> found) {
            V value = stored != null && missed.contains(key) ? values.decode(stored) : tryDecode(stored);
            if (value != null) {
                found.put(key, value);
            } else if (stored != null) {
                entries.drop(bytes, stored);
                return false;
            }
            if (isCounted) {
                noteRead(bytes, missed.contains(key) ? null : stored);
            }
            return true;
        }

        Map<byte[], byte[]> fetch(Collection<byte[]> missing) {
            List<byte[]> claimed = missing.stream().filter(entries::isLoadClaimed).toList();
            mayHaveStored |= !claimed.isEmpty();
            // A writer that begins from now on keeps these values out of the cache. One that has begun must end first.
            if (backend.isWriteThrough()) {
                locks.holding(claimed, () -> true);
            }
            Set<K> wanted = Sets.newHashSet(missing.stream().map(key -> Objects.requireNonNull(keys.get(key))).iterator());
            missed.addAll(wanted);
            IdentityHashMap<byte[], byte[]> loaded = new IdentityHashMap<>();
            (isCounted ? statistics.gets.leavingOut(() -> loader.apply(wanted)) : loader.apply(wanted))
                    .forEach((key, value) -> loaded.put(Objects.requireNonNull(encoded.get(key)), values.encode(value)));
            loaded.keySet().forEach(entries::noteLoaded);
            return loaded;
        }
    }
}
