package io.leasehold.jcache;

import com.google.common.base.Functions;
import com.google.common.base.Preconditions;
import com.google.common.collect.Iterators;
import com.google.common.collect.Maps;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.RemoteCache;
import java.util.Collection;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.cache.Cache;
import javax.cache.CacheException;
import javax.cache.CacheManager;
import javax.cache.configuration.CacheEntryListenerConfiguration;
import javax.cache.configuration.CompleteConfiguration;
import javax.cache.configuration.Configuration;
import javax.cache.configuration.MutableConfiguration;
import javax.cache.integration.CacheLoaderException;
import javax.cache.integration.CompletionListener;
import javax.cache.processor.EntryProcessor;
import javax.cache.processor.EntryProcessorException;
import javax.cache.processor.EntryProcessorResult;
import org.jspecify.annotations.Nullable;

/// The standard's operations on a [RemoteCache]. Thread-safe.
///
/// A conditional operation reads the entry into a [Draft], and begins again unless it can commit that by compare-and-set.
final class JCache<K, V> implements Cache<K, V> {
    private static final System.Logger LOG = System.getLogger(JCache.class.getName());
    private static final int REMOVAL_KEYS = 1024;

    final Management<K, V> management;
    final CacheLink link;

    private final CacheManager manager;
    private final Encoding<K> keys;
    private final Encoding<V> values;
    private final KeyLocks locks;
    private final Attempts attempts;
    private final Runnable onClose;
    private final Statistics statistics;
    private final Entries entries;
    private final Backend<K, V> backend;
    private final Listeners<K, V> listeners;
    private final Lookups<K, V> lookups;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    /// Creates a cache; [#start] must follow.
    JCache(CacheManager manager, MutableConfiguration<K, V> configuration, Encoding<K> keys, Encoding<V> values,
            CacheLink link, KeyLocks locks, Attempts attempts, Runnable onClose) {
        this.manager = manager;
        this.keys = keys;
        this.values = values;
        this.link = link;
        this.locks = locks;
        this.attempts = attempts;
        this.onClose = onClose;
        statistics = new Statistics(attempts.clock(), () -> Conventions.call(() -> link.remote().stats()).evictions());
        management = new Management<>(manager.getURI(), link.name, configuration, statistics);
        entries = new Entries(link, configuration.getExpiryPolicyFactory().create(), statistics, attempts);
        backend = new Backend<>(configuration, changed -> entries.expectChange(keys.encodeAll(changed).values()));
        listeners = new Listeners<>(this, link, keys, values);
        lookups = new Lookups<>(link, values, entries, backend, listeners, locks, statistics);
    }

    /// @param triesNow whether to wait for a first attempt to open the cache
    void start(boolean triesNow) {
        management.snapshot().getCacheEntryListenerConfigurations().forEach(listeners::add);
        Conventions.run(() -> link.start(listeners::attach, triesNow));
        management.showConfiguration(management.isManagementEnabled());
        management.showStatistics(management.isStatisticsEnabled());
    }

    List<Class<?>> types() {
        CompleteConfiguration<K, V> configuration = management.snapshot();
        return List.of(configuration.getKeyType(), configuration.getValueType());
    }

    private void checkOpen() {
        Preconditions.checkState(!isClosed(), "the %s is closed", link);
    }

    private byte[] begin(K key) {
        checkOpen();
        return keys.encode(key);
    }

    private Map<K, byte[]> beginAll(Set<? extends K> all) {
        checkOpen();
        return keys.encodeAll(all);
    }

    /// Runs what may change the entries of `changed`. Listeners may write too, so it waits for them without the locks.
    private <R extends @Nullable Object> R changing(Collection<byte[]> changed, Supplier<R> change) {
        link.settle(changed);
        return listeners.announcing(changed, () -> backend.isWriteThrough() ? locks.holding(changed, change) : change.get());
    }

    /// Runs an unconditional change. Without a writer, the program has already changed its source, so a failure leaves stale entries.
    ///
    /// @param changed `null` for all
    private <R extends @Nullable Object> R outdating(@Nullable Collection<byte[]> changed, Supplier<R> change) {
        return Conventions.call(() -> backend.isWriteThrough() ? change.get() : link.outdating(changed, change));
    }

    private void write(Statistics.Meter meter, Collection<byte[]> changed, Runnable change) {
        meter.timing(() -> outdating(changed, () -> changing(changed, () -> {
            change.run();
            return true;
        })));
    }

    @Override
    public @Nullable V get(K key) {
        return Conventions.<@Nullable V>call(() -> lookups.get(key, begin(key)));
    }

    @Override
    public Map<K, V> getAll(Set<? extends K> wanted) {
        return Conventions.call(() -> lookups.getAll(beginAll(wanted)));
    }

    @Override
    public void loadAll(Set<? extends K> wanted, boolean replaces, @Nullable CompletionListener completion) {
        Map<K, byte[]> encoded = beginAll(wanted);
        Threads.loader("leasehold-jcache-load").start(() -> {
            try {
                Conventions.run(() -> lookups.loadAll(encoded, replaces));
            } catch (RuntimeException | Error e) {
                if (completion == null) {
                    LOG.log(System.Logger.Level.WARNING, "cannot load keys of the " + link, e);
                } else {
                    completion.onException(e instanceof Exception failure ? failure : new CacheLoaderException(e));
                }
                return;
            }
            if (completion != null) {
                completion.onCompletion();
            }
        });
    }

    @Override
    public boolean containsKey(K key) {
        byte[] encoded = begin(key);
        return Conventions.call(() -> {
            link.settle(List.of(encoded));
            return link.remote().asMap().containsKey(encoded);
        });
    }

    @Override
    public void put(K key, V value) {
        byte[] encoded = begin(key);
        byte[] bytes = encodeOrDrop(List.of(encoded), () -> values.encode(encoded, value));
        write(statistics.puts, List.of(encoded), () -> {
            backend.write(key, value);
            entries.set(encoded, bytes, true);
        });
    }

    /// Removes the old entries if the new values cannot be encoded and the cache has no writer. Such a program has already stored the new
    /// values elsewhere, so the old entries are stale.
    private <R> R encodeOrDrop(Collection<byte[]> changed, Supplier<R> encoder) {
        try {
            return encoder.get();
        } catch (CacheException e) {
            if (!backend.isWriteThrough()) {
                outdating(changed, () -> {
                    entries.drop(changed);
                    return true;
                });
            }
            throw e;
        }
    }

    @Override
    @SuppressWarnings("UndefinedEquals") // Each key has an array of its own, and the cache only iterates over them.
    public void putAll(Map<? extends K, ? extends V> map) {
        checkOpen();
        Map<K, V> all = new LinkedHashMap<>(map);
        Map<K, byte[]> encoded = keys.encodeAll(all.keySet());
        Map<K, byte[]> bytes = encodeOrDrop(encoded.values(),
                () -> Map.copyOf(Maps.transformEntries(all, (key, value) -> values.encode(Functions.forMap(encoded).apply(key), value))));
        write(statistics.puts, encoded.values(), () -> backend.writeAll(all,
                written -> entries.putAll(written.stream().collect(Collectors.toMap(Functions.forMap(encoded), Functions.forMap(bytes))))));
    }

    @Override
    public boolean remove(K key) {
        return delete(key, begin(key));
    }

    private boolean delete(K key, byte[] encoded) {
        return statistics.removals.timing(() -> outdating(List.of(encoded), () -> changing(List.of(encoded), () -> {
            backend.delete(key);
            return entries.remove(encoded);
        })));
    }

    @Override
    public void removeAll(Set<? extends K> unwanted) {
        deleteAll(beginAll(unwanted));
    }

    private void deleteAll(Map<K, byte[]> encoded) {
        write(statistics.removals, encoded.values(), () -> backend.deleteAll(encoded.keySet(),
                deleted -> entries.removeAll(Maps.filterKeys(encoded, deleted::contains).values())));
    }

    @Override
    public void removeAll() {
        checkOpen();
        outdating(null, () -> {
            link.remote().endLoads();
            Iterators.partition(link.remote().asMap().keySet().iterator(), REMOVAL_KEYS).forEachRemaining(some -> {
                if (backend.isWriteThrough()) {
                    deleteAll(Maps.uniqueIndex(some, keys::decode));
                } else {
                    write(statistics.removals, some, () -> entries.removeAll(some));
                }
            });
            return true;
        });
    }

    @Override
    public void clear() {
        checkOpen();
        Conventions.call(() -> link.outdating(null, () -> {
            link.settleAll();
            listeners.clearSilently();
            return true;
        }));
    }

    /// One atomic operation. An attempt fails only because the entry has changed.
    private final class Update<R extends @Nullable Object> {
        private final K key;
        private final byte[] encoded;
        private final Function<Draft<K, V>, R> operation;
        private @Nullable Supplier<R> outcome;

        Update(K key, Function<Draft<K, V>, R> operation) {
            this.key = key;
            this.operation = operation;
            encoded = begin(key);
        }

        /// Returns the result of the attempt that has committed.
        ///
        /// @param isProcessor whether the operation is the program's, which may be slow and takes an entry to have a value
        R run(boolean isProcessor) {
            boolean takesTurns = isProcessor && !backend.isWriteThrough();
            return Conventions.call(() -> changing(List.of(encoded), () -> {
                attempts.until(() -> {
                    byte[] stored = takesTurns ? entries.getOrRun(encoded, () -> attempt(null, true)) : link.remote().get(encoded);
                    if (stored != null || !takesTurns) {
                        attempt(stored, isProcessor);
                    }
                    return outcome != null;
                });
                return Objects.requireNonNull(outcome).get();
            }));
        }

        private void attempt(byte @Nullable [] stored, boolean needsValue) {
            Draft<K, V> draft = new Draft<>(key, encoded, stored, lookups::tryDecode, values, backend);
            if (needsValue && stored != null && draft.previous() == null) {
                entries.drop(encoded, stored);
                return;
            }
            R result = operation.apply(draft);
            if (draft.tryCommit(entries)) {
                statistics.noteRead(stored != null);
                outcome = () -> result;
            }
        }
    }

    private <R extends @Nullable Object> R update(Statistics.Meter meter, K key, Function<Draft<K, V>, R> operation, Object... arguments) {
        Update<R> update = new Update<>(key, operation);
        Stream.of(arguments).forEach(value -> Objects.requireNonNull(value, "a cache holds no null"));
        return meter.timing(() -> update.run(false));
    }

    @Override
    public @Nullable V getAndPut(K key, V value) {
        return update(statistics.puts, key, draft -> {
            draft.put(value);
            return draft.previous();
        }, value);
    }

    @Override
    public boolean putIfAbsent(K key, V value) {
        return update(statistics.puts, key, draft -> draft.setIf(!draft.exists(), value), value);
    }

    @Override
    public boolean replace(K key, V value) {
        return update(statistics.puts, key, draft -> draft.setIf(draft.exists(), value), value);
    }

    @Override
    public boolean replace(K key, V expected, V value) {
        return update(statistics.puts, key, draft -> draft.setIf(draft.holds(expected), value), expected, value);
    }

    @Override
    public @Nullable V getAndReplace(K key, V value) {
        return update(statistics.puts, key, draft -> draft.setIf(draft.exists(), value) ? draft.previous() : null, value);
    }

    @Override
    public boolean remove(K key, V expected) {
        return update(statistics.removals, key, draft -> {
            boolean matches = draft.holds(expected);
            if (matches) {
                draft.remove();
            }
            return matches;
        }, expected);
    }

    @Override
    public @Nullable V getAndRemove(K key) {
        return update(statistics.removals, key, draft -> {
            draft.remove();
            return draft.previous();
        });
    }

    @Override
    public <T> @Nullable T invoke(K key, EntryProcessor<K, V, T> processor, Object... arguments) {
        checkOpen();
        Objects.requireNonNull(processor, "processor");
        // Spring's @Cacheable(sync = true) calls its method in a processor.
        return new Update<@Nullable T>(key, draft -> {
            try {
                return processor.process(draft, arguments);
            } catch (Exception e) {
                throw processorFailure(e);
            }
        }).run(true);
    }

    private static EntryProcessorException processorFailure(Exception cause) {
        return cause instanceof EntryProcessorException typed ? typed : new EntryProcessorException(cause);
    }

    @Override
    public <T> Map<K, EntryProcessorResult<T>> invokeAll(Set<? extends K> all, EntryProcessor<K, V, T> processor, Object... arguments) {
        Set<K> checked = beginAll(all).keySet();
        Objects.requireNonNull(processor, "processor");
        Map<K, EntryProcessorResult<T>> results = new HashMap<>();
        for (K key : checked) {
            try {
                T result = invoke(key, processor, arguments);
                if (result != null) {
                    results.put(key, () -> result);
                }
            } catch (CacheException e) {
                results.put(key, () -> {
                    throw processorFailure(e);
                });
            }
        }
        return results;
    }

    @Override
    public Iterator<Cache.Entry<K, V>> iterator() {
        checkOpen();
        Iterator<Map.Entry<byte[], byte[]>> stored = Conventions.call(() -> {
            link.settleAll();
            return link.remote().asMap().entrySet().iterator();
        });
        return new Iterator<>() {
            private byte @Nullable [] last;

            @Override
            public boolean hasNext() {
                return Conventions.call(stored::hasNext);
            }

            @Override
            public Cache.Entry<K, V> next() {
                Map.Entry<byte[], byte[]> entry = Conventions.call(stored::next);
                last = entry.getKey();
                Conventions.run(() -> lookups.noteRead(entry.getKey(), entry.getValue()));
                return new CacheEntry<>(keys.decode(entry.getKey()), values.decode(entry.getValue()));
            }

            @Override
            public void remove() {
                if (last == null) {
                    throw new IllegalStateException("there is no entry to remove: next() was not called since the last remove()");
                }
                delete(keys.decode(last), last);
                last = null;
            }
        };
    }

    @Override
    public void registerCacheEntryListener(CacheEntryListenerConfiguration<K, V> listener) {
        checkOpen();
        listeners.add(listener);
        management.change(configuration -> configuration.addCacheEntryListenerConfiguration(listener));
    }

    @Override
    public void deregisterCacheEntryListener(CacheEntryListenerConfiguration<K, V> listener) {
        checkOpen();
        listeners.remove(listener);
        management.change(configuration -> configuration.removeCacheEntryListenerConfiguration(listener));
    }

    @Override
    public <C extends Configuration<K, V>> C getConfiguration(Class<C> type) {
        return Conventions.unwrap(type, management.snapshot());
    }

    @Override
    public void close() {
        if (isClosed.compareAndSet(false, true)) {
            Conventions.close(management, listeners, backend, entries);
            onClose.run();
        }
    }

    @Override
    public boolean isClosed() {
        return isClosed.get();
    }

    @Override
    public String getName() {
        return link.name;
    }

    @Override
    public CacheManager getCacheManager() {
        return manager;
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        return Conventions.unwrap(type, this, type.isAssignableFrom(RemoteCache.class) && !type.isInstance(this)
                ? Conventions.call(link::remote) : this);
    }
}
