package io.leasehold.jcache;

import java.util.Arrays;
import java.util.Objects;
import javax.cache.processor.MutableEntry;
import org.jspecify.annotations.Nullable;

/// An entry as one attempt of an atomic operation has read it, and what that wants done with it. Not thread-safe.
final class Draft<K, V> implements MutableEntry<K, V> {
    private enum Intent { NONE, ACCESS, LOAD, SET, REMOVE }

    private final K key;
    private final byte @Nullable [] stored;
    private final Encoding<V> values;
    private final Backend<K, V> backend;
    private Intent intent = Intent.NONE;
    private @Nullable V value;
    /// Whether [#value] stands in place of the stored one.
    private boolean isKnown;
    /// Whether the backend may have the key although the cache does not, and has to hear of its removal.
    private boolean mustDelete;

    Draft(K key, byte @Nullable [] stored, Encoding<V> values, Backend<K, V> backend) {
        this.key = key;
        this.stored = stored;
        this.values = values;
        this.backend = backend;
    }

    @Override
    public K getKey() {
        return key;
    }

    @Override
    public boolean exists() {
        return isKnown ? value != null : stored != null;
    }

    /// The stored value. This neither loads it nor counts as an access.
    @Nullable V previous() {
        return stored == null ? null : values.decode(stored);
    }

    /// Compares as a [io.leasehold.structures.RemoteHashMap] does: by `equals`, or by the encoding.
    boolean holds(V expected) {
        return exists() && (expected.equals(getValue()) || Arrays.equals(stored, values.encode(expected)));
    }

    @Override
    public @Nullable V getValue() {
        if (!isKnown) {
            value = stored != null ? previous() : backend.readThrough(key);
            isKnown = true;
            if (value != null) {
                intent = stored != null ? Intent.ACCESS : Intent.LOAD;
                mustDelete = true;
            }
        }
        return value;
    }

    @Override
    public void setValue(V next) {
        value = values.type().cast(Objects.requireNonNull(next, "value"));
        isKnown = true;
        intent = Intent.SET;
    }

    boolean setIf(boolean condition, V next) {
        if (condition) {
            setValue(next);
        }
        return condition;
    }

    @Override
    public void remove() {
        // The removal of what this draft has created leaves nothing to do.
        mustDelete |= stored != null || intent != Intent.SET;
        intent = mustDelete ? Intent.REMOVE : Intent.NONE;
        value = null;
        isKnown = true;
    }

    /// Returns false, and has changed nothing, if the entry is no longer as it was read.
    boolean tryCommit(Entries entries, byte[] encodedKey) {
        return switch (intent) {
            case NONE -> true;
            case ACCESS -> {
                entries.noteAccess(encodedKey, Objects.requireNonNull(stored));
                yield true;
            }
            case LOAD -> entries.trySet(encodedKey, null, values.encode(Objects.requireNonNull(value)), false);
            case SET -> trySet(entries, encodedKey, Objects.requireNonNull(value));
            case REMOVE -> tryRemove(entries, encodedKey);
        };
    }

    private boolean trySet(Entries entries, byte[] encodedKey, V next) {
        byte[] encoded = values.encode(next);
        if (!backend.isWriteThrough()) {
            return entries.trySet(encodedKey, stored, encoded, true);
        }
        // A writer's work cannot be taken back. The key is locked, so the entry can only have expired or been evicted.
        backend.write(key, next);
        entries.set(encodedKey, encoded, true);
        return true;
    }

    private boolean tryRemove(Entries entries, byte[] encodedKey) {
        backend.delete(key);
        return stored == null || entries.tryRemove(encodedKey, stored) || backend.isWriteThrough();
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        return Conventions.unwrap(type, this);
    }
}
