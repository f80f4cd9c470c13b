package io.leasehold.hibernate;

import com.google.common.collect.Iterators;
import com.google.common.primitives.Longs;
import io.leasehold.integration.internal.FailSafeCache;
import io.leasehold.structures.RemoteCache;
import java.time.Duration;
import java.util.HashSet;
import java.util.Iterator;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.hibernate.cache.CacheException;
import org.jspecify.annotations.Nullable;

/// The entries of one region, which are never older than a commit that has returned. Thread-safe.
///
/// A writer changes the [log][ChangeLog] and then removes the entry, before its commit and again after it. A reader puts a ticket into the
/// entry, then checks the log, and then replaces its ticket with the value. So either it sees the writer in the log, or the writer
/// removes its ticket or its value. The node may evict any entry and the log at any time.
final class RegionStore {
    /// Beyond so many keys a transaction holds the whole region, which bounds the log.
    private static final int HOLDS_MAX = 8;
    /// A process may die between the ticket and the value.
    private static final Duration TICKET_LIFE = Duration.ofSeconds(5);
    private static final int CLEAR_BATCH = 1000;

    final FailSafeCache cache;

    private final SharedLog log;
    private final LongSupplier random;
    private final boolean isStrict;

    /// @param isStrict whether a transaction fails if the nodes do not confirm its hold
    RegionStore(FailSafeCache cache, SharedLog log, LongSupplier random, boolean isStrict) {
        this.cache = cache;
        this.log = log;
        this.random = random;
        this.isStrict = isStrict;
    }

    /// Returns `null` if the cache is unavailable.
    @Nullable ChangeLog log() {
        return cache.read(log::read);
    }

    byte @Nullable [] get(String key) {
        byte[] stored = cache.read(entries -> entries.get(key));
        return stored == null || stored.length == Long.BYTES ? null : stored;
    }

    /// Stores what a transaction has read from the database, unless it may have changed. Returns whether it has.
    ///
    /// @param version one that this process had seen when the transaction began
    /// @param value returns `null` if it cannot be stored, and otherwise more than 8 bytes
    boolean fill(String key, long version, Supplier<byte @Nullable []> value) {
        byte[] ticket = Longs.toByteArray(random.getAsLong());
        return Boolean.TRUE.equals(cache.read(entries -> {
            if (entries.asMap().putIfAbsent(key, ticket, TICKET_LIFE) != null) {
                return false;
            }
            ChangeLog now = log.read(entries);
            byte[] bytes = now.has(version) && now.currentFrom(ChangeLog.hashOf(key)) <= version ? value.get() : null;
            try {
                if (bytes != null) {
                    return entries.asMap().replace(key, ticket, bytes);
                }
            } catch (IllegalArgumentException e) {
                cache.warnings.warn("does not store a value", e);
            }
            boolean _ = entries.asMap().remove(key, ticket);
            return false;
        }));
    }

    /// Removes the entry if it still has `value`. The log does not record the removal.
    void discard(String key, byte[] value) {
        Boolean _ = cache.read(entries -> entries.asMap().remove(key, value));
    }

    /// @param key `null` for all
    void evict(@Nullable String key) {
        Writes writes = new Writes();
        writes.add(key);
        writes.finish();
    }

    Writes beginWrites() {
        return new Writes();
    }

    /// The keys that one transaction changes. Not thread-safe.
    final class Writes {
        private final long transaction = random.getAsLong();
        private final Set<String> keys = new HashSet<>();
        private final Set<Long> hashes = new HashSet<>();
        private boolean hasAllKeys;

        boolean has(String key) {
            return hasAllKeys || keys.contains(key);
        }

        /// Returns the hash that the key newly needs in the log, if any.
        private OptionalLong add(@Nullable String key) {
            hasAllKeys |= key == null;
            if (key != null) {
                keys.add(key);
            }
            long hash = key == null || keys.size() > HOLDS_MAX ? ChangeLog.ALL_KEYS : ChangeLog.hashOf(key);
            return hashes.add(hash) ? OptionalLong.of(hash) : OptionalLong.empty();
        }

        /// Keeps the key out of the cache until [#finish].
        ///
        /// @param key `null` for all
        void hold(@Nullable String key) {
            if (key == null ? hasAllKeys : has(key)) {
                return;
            }
            OptionalLong hash = add(key);
            Set<String> removed = key == null ? null : Set.of(key);
            boolean isConfirmed = cache.change(removed, entries -> {
                if (hash.isPresent()) {
                    ChangeLog _ = log.update(entries, before -> before.holding(transaction, hash.getAsLong()));
                }
                remove(entries, removed);
            });
            if (!isConfirmed && isStrict) {
                throw new CacheException("cache '" + cache.name + "' has not confirmed a lock, so the change is not made; it may be"
                        + " retried: " + cache.trouble().orElse("the cache was unavailable"));
            }
        }

        /// Follows the commit or the rollback.
        void finish() {
            Set<String> removed = hasAllKeys ? null : keys;
            boolean _ = cache.change(removed, entries -> {
                ChangeLog _ = log.update(entries, before -> before.after(transaction, hashes));
                remove(entries, removed);
            });
        }
    }

    /// A `clear` would take the log too, with the holds of others.
    private static void remove(RemoteCache<String, byte[]> entries, @Nullable Set<String> keys) {
        Iterator<String> all = keys == null ? entries.asMap().keySet().iterator() : keys.iterator();
        Iterators.partition(Iterators.filter(all, key -> !key.equals(SharedLog.KEY)), CLEAR_BATCH)
                .forEachRemaining(entries.asMap()::removeAll);
    }
}
