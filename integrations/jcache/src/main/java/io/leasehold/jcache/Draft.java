package io.leasehold.jcache;

import com.google.common.base.Suppliers;
import io.leasehold.structures.RemoteCache;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.cache.processor.MutableEntry;
import org.jspecify.annotations.Nullable;

/// Holds an entry as one attempt of an atomic operation has read it, and the change that the attempt wants to make. Not thread-safe.
final class Draft<K, V> implements MutableEntry<K, V> {
    private enum Intent { NONE, ACCESS, LOAD, SET, REMOVE }

    private final K key;
    private final byte[] encodedKey;
    private final byte @Nullable [] stored;
    private final Supplier<Optional<V>> previous;
    private final Encoding<V> values;
    private final Backend<K, V> backend;
    private Intent intent = Intent.NONE;
    private @Nullable V value;
    /// Whether [#value] stands in place of the stored one.
    private boolean isKnown;
    /// Whether the backend may have the key although the cache does not, and has to hear of its removal.
    private boolean mustDelete;
    /// Whether the new value stands on its own, and takes nothing over from the stored one.
    private boolean isWhole;

    /// @param decoder returns `null` for what it cannot decode
    Draft(K key, byte[] encodedKey, byte @Nullable [] stored, Function<byte[], @Nullable V> decoder, Encoding<V> values,
            Backend<K, V> backend) {
        this.key = key;
        this.encodedKey = encodedKey;
        this.stored = stored;
        previous = Suppliers.memoize(() -> Optional.ofNullable(stored == null ? null : decoder.apply(stored)));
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

    /// The stored value, if it can be decoded. This neither loads it nor counts as an access.
    @Nullable V previous() {
        return previous.get().orElse(null);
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

    void put(V next) {
        setValue(next);
        isWhole = true;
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
        isWhole = true;
    }

    /// Returns false, and has changed nothing, if the entry is no longer as it was read.
    boolean tryCommit(Entries entries) {
        return switch (intent) {
            case NONE -> true;
            case ACCESS -> {
                entries.noteAccess(encodedKey, Objects.requireNonNull(stored));
                yield true;
            }
            case LOAD -> {
                byte[] loaded = values.encode(Objects.requireNonNull(value));
                yield !RemoteCache.takes(encodedKey.length, loaded.length) || entries.trySet(encodedKey, null, loaded, false, true);
            }
            case SET -> trySet(entries, Objects.requireNonNull(value));
            case REMOVE -> tryRemove(entries);
        };
    }

    private boolean trySet(Entries entries, V next) {
        byte[] known = values.encode(encodedKey, next);
        byte[] encoded = stored == null || isWhole || previous() == null ? known : values.keepUnknown(encodedKey, stored, known);
        if (!backend.isWriteThrough()) {
            return entries.trySet(encodedKey, stored, encoded, true, true);
        }
        // A writer's work cannot be taken back. The key is locked, so the entry can only have expired or been evicted.
        backend.write(key, next);
        if (Arrays.equals(encoded, known)) {
            entries.set(encodedKey, encoded, true);
        } else {
            // Only the backend knows whether it has kept the components that this release lacks.
            entries.drop(List.of(encodedKey));
        }
        return true;
    }

    private boolean tryRemove(Entries entries) {
        backend.delete(key);
        if (backend.isWriteThrough()) {
            boolean _ = entries.remove(encodedKey);
        } else if (stored != null) {
            return entries.tryRemove(encodedKey, stored);
        } else {
            // A load that is under way must not store its value.
            entries.expectChange(List.of(encodedKey));
        }
        return true;
    }

    @Override
    public <T> T unwrap(Class<T> type) {
        return Conventions.unwrap(type, this);
    }
}
