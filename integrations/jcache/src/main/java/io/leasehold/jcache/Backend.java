package io.leasehold.jcache;

import com.google.common.base.Preconditions;
import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Consumer;
import javax.cache.Cache;
import javax.cache.configuration.CompleteConfiguration;
import javax.cache.integration.CacheLoader;
import javax.cache.integration.CacheLoaderException;
import javax.cache.integration.CacheWriter;
import javax.cache.integration.CacheWriterException;
import org.jspecify.annotations.Nullable;

/// Wraps the loader and the writer of a cache. Without a loader it finds no value, and without a writer it accepts every change.
/// Thread-safe.
final class Backend<K, V> implements AutoCloseable {
    private static final Duration CLOSE_WAIT = Duration.ofSeconds(10);

    private final @Nullable CacheLoader<K, V> loader;
    private final @Nullable CacheWriter<K, V> writer;
    private final boolean isReadThrough;
    private final Consumer<Set<K>> beforeChange;
    /// Bulk loads hold the read lock. They may run in the background, where the program cannot stop them from using a closed loader.
    private final ReadWriteLock loading = new ReentrantReadWriteLock();
    private volatile boolean isClosed;

    /// @param beforeChange gets the keys that the writer is about to change, and keeps it from that by throwing
    @SuppressWarnings("unchecked") // A writer only consumes keys and values.
    Backend(CompleteConfiguration<K, V> configuration, Consumer<Set<K>> beforeChange) {
        this.beforeChange = beforeChange;
        loader = configuration.getCacheLoaderFactory() == null ? null : configuration.getCacheLoaderFactory().create();
        writer = configuration.getCacheWriterFactory() == null || !configuration.isWriteThrough() ? null
                : (CacheWriter<K, V>) configuration.getCacheWriterFactory().create();
        isReadThrough = configuration.isReadThrough() && loader != null;
    }

    boolean isReadThrough() {
        return isReadThrough;
    }

    boolean isWriteThrough() {
        return writer != null;
    }

    @Nullable V readThrough(K key) {
        try {
            return loader != null && isReadThrough ? loader.load(key) : null;
        } catch (Exception e) {
            throw loadFailure(e);
        }
    }

    /// Returns the values of those keys that have one.
    Map<K, V> loadAll(Set<K> keys) {
        loading.readLock().lock();
        try {
            Preconditions.checkState(!isClosed, "the cache is closed");
            Map<K, V> loaded = loader == null || keys.isEmpty() ? null : loader.loadAll(keys);
            return loaded == null ? Map.of()
                    : new HashMap<>(Maps.filterEntries(loaded, entry -> entry.getValue() != null && keys.contains(entry.getKey())));
        } catch (Exception e) {
            throw loadFailure(e);
        } finally {
            loading.readLock().unlock();
        }
    }

    private static CacheLoaderException loadFailure(Exception cause) {
        return cause instanceof CacheLoaderException typed ? typed : new CacheLoaderException(cause);
    }

    void write(K key, V value) {
        tell(Set.of(key), to -> to.write(new CacheEntry<>(key, value)));
    }

    void delete(K key) {
        tell(Set.of(key), to -> to.delete(key));
    }

    /// Passes the keys that were written to `then`, also if it throws for the others.
    void writeAll(Map<K, V> all, Consumer<Set<K>> then) {
        List<Cache.Entry<? extends K, ? extends V>> left = new ArrayList<>();
        all.forEach((key, value) -> left.add(new CacheEntry<>(key, value)));
        tellAll(all.keySet(), Lists.transform(left, entry -> entry.getKey()), to -> to.writeAll(left), then);
    }

    /// As [#writeAll].
    void deleteAll(Set<K> keys, Consumer<Set<K>> then) {
        Set<K> left = new HashSet<>(keys);
        tellAll(keys, left, to -> to.deleteAll(left), then);
    }

    private void tellAll(Set<K> keys, Collection<K> left, Consumer<CacheWriter<K, V>> change, Consumer<Set<K>> then) {
        if (keys.isEmpty()) {
            return;
        }
        try {
            tell(keys, change);
        } catch (CacheWriterException e) {
            then.accept(Sets.difference(keys, new HashSet<>(left)));
            throw e;
        }
        then.accept(keys);
    }

    private void tell(Set<K> keys, Consumer<CacheWriter<K, V>> change) {
        if (writer == null) {
            return;
        }
        beforeChange.accept(keys);
        try {
            change.accept(writer);
        } catch (Exception e) {
            throw e instanceof CacheWriterException typed ? typed : new CacheWriterException(e);
        }
    }

    @Override
    public void close() {
        isClosed = true;
        if (Uninterruptibles.tryLockUninterruptibly(loading.writeLock(), CLOSE_WAIT)) {
            loading.writeLock().unlock();
        }
        Conventions.close(loader, writer);
    }
}
