package io.leasehold.integration.internal;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Turns an application's keys into those of a cache, by their `equals`. Thread-safe.
///
/// An object without an `equals` of its own is equal only to itself, which no text can say to another process. Its text has its fields,
/// and its entry also names the very object as its *owner*. Whoever has the same text can then evict the entry, but not read it.
public final class CacheKeys {
    private final LoadingCache<Object, String> identities;

    /// Where a key has its entry, and whose that must be.
    ///
    /// @param owner `null` if the text says all
    public record EntryKey(String text, @Nullable HashCode owner) {
    }

    public CacheKeys(LongSupplier random) {
        identities = Caffeine.newBuilder().executor(Runnable::run).weakKeys()
                .build(_ -> "@" + random.getAsLong() + "/" + random.getAsLong());
    }

    /// Checks the key against its `equals`.
    ///
    /// @throws IllegalArgumentException if an unequal key may have the same text, or an equal one another
    public EntryKey of(Object key) {
        AtomicBoolean hasOwner = new AtomicBoolean();
        try {
            String text = ObjectKeys.checkedTextOf(key, _ -> {
                hasOwner.set(true);
                return "";
            });
            return new EntryKey(text, !hasOwner.get() ? null
                    : Hashing.murmur3_128().hashUnencodedChars(ObjectKeys.checkedTextOf(key, identities::get)));
        } catch (RuntimeException e) {
            // The key's own methods may throw anything, as a lazy collection does.
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }
}
