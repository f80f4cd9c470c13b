package io.leasehold.jcache;

import javax.cache.Cache;
import javax.cache.event.CacheEntryEvent;
import javax.cache.event.EventType;
import org.jspecify.annotations.Nullable;

/// A decoded event. As the standard says, the value of an entry that is gone is its old value.
final class EntryEvent<K, V> extends CacheEntryEvent<K, V> {
    private static final long serialVersionUID = 1;

    private final transient K key;
    private final transient @Nullable V value;
    private final transient @Nullable V previous;

    EntryEvent(Cache<K, V> source, EventType type, K key, @Nullable V value, @Nullable V previous) {
        super(source, type);
        this.key = key;
        this.value = value;
        this.previous = previous;
    }

    @Override
    public K getKey() {
        return key;
    }

    @Override
    public @Nullable V getValue() {
        return value != null ? value : previous;
    }

    @Override
    public @Nullable V getOldValue() {
        return previous;
    }

    @Override
    public boolean isOldValueAvailable() {
        return previous != null;
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        return Conventions.unwrap(type, this);
    }
}
