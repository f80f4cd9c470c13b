package io.leasehold.jcache;

import io.leasehold.structures.MapOptions;
import io.leasehold.structures.RemoteCache;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import javax.cache.expiry.AccessedExpiryPolicy;
import javax.cache.expiry.CreatedExpiryPolicy;
import javax.cache.expiry.EternalExpiryPolicy;
import javax.cache.expiry.ExpiryPolicy;
import javax.cache.expiry.ModifiedExpiryPolicy;
import javax.cache.expiry.TouchedExpiryPolicy;
import org.jspecify.annotations.Nullable;

/// Changes encoded entries, gives them the lifetimes of an [ExpiryPolicy], and counts the changes. Thread-safe.
final class Entries implements AutoCloseable {
    private static final System.Logger LOG = System.getLogger(Entries.class.getName());
    /// An eternal entry is subject only to the settings of the cache.
    private static final Duration OWN = Duration.ZERO;
    private static final Duration EXPIRED = Duration.ofMillis(-1);
    /// The node waits so long before it evicts an entry whose change was announced. The standard requires that the entry survives if the
    /// writer refuses the change.
    private static final Duration CHANGE_WAIT = Duration.ofSeconds(3);

    private final CacheLink link;
    private final ExpiryPolicy policy;
    private final Statistics statistics;
    private final Attempts attempts;
    /// Whether a write gives the same time to a new entry and to an old one, and so need not know which it meets.
    private final boolean isUniform;

    Entries(CacheLink link, ExpiryPolicy policy, Statistics statistics, Attempts attempts) {
        this.attempts = attempts;
        this.link = link;
        this.policy = policy;
        this.statistics = statistics;
        isUniform = (policy instanceof EternalExpiryPolicy || policy instanceof ModifiedExpiryPolicy
                || policy instanceof TouchedExpiryPolicy) && !forCreation().equals(EXPIRED);
    }

    /// Returns `null` to leave the expiry as it is.
    private @Nullable Duration ask(Supplier<javax.cache.expiry.Duration> question) {
        try {
            javax.cache.expiry.Duration answer = question.get();
            if (answer == null) {
                return null;
            }
            if (answer.isEternal()) {
                return OWN;
            }
            long millis = answer.getTimeUnit().toMillis(answer.getDurationAmount());
            return millis == 0 ? EXPIRED : Duration.ofMillis(Math.min(millis, MapOptions.TIME_TO_LIVE_MAX.toMillis()));
        } catch (RuntimeException e) {
            LOG.log(System.Logger.Level.WARNING, "the expiry policy of " + link + " has thrown, so the entry expires", e);
            return EXPIRED;
        }
    }

    private Duration forCreation() {
        return Objects.requireNonNullElse(ask(policy::getExpiryForCreation), OWN);
    }

    void noteAccess(byte[] key, byte[] value) {
        Duration life = ask(policy::getExpiryForAccess);
        if (EXPIRED.equals(life)) {
            link.remote().asMap().remove(key, value);
        } else if (life != null) {
            link.remote().expire(key, life);
        }
    }

    /// Stores a value.
    ///
    /// @param isPut false for a load, which the statistics leave out
    void set(byte[] key, byte[] value, boolean isPut) {
        if (isUniform) {
            link.remote().put(key, value, forCreation());
            statistics.puts.add(isPut ? 1 : 0);
            return;
        }
        // Most writes follow a miss. A policy of the program's is only asked about a creation when the key is known to be absent.
        boolean mayGuess = (policy instanceof CreatedExpiryPolicy || policy instanceof AccessedExpiryPolicy)
                && !forCreation().equals(EXPIRED);
        if (!mayGuess || !trySet(key, null, value, isPut)) {
            attempts.until(() -> trySet(key, link.remote().get(key), value, isPut));
        }
    }

    void putAll(Map<byte[], byte[]> all) {
        if (isUniform) {
            link.remote().asMap().putAll(all, forCreation());
            statistics.puts.add(all.size());
        } else {
            all.forEach((key, value) -> set(key, value, true));
        }
    }

    /// As [#set], but returns false unless the key has the value `expected`, or none if that is `null`.
    boolean trySet(byte[] key, byte @Nullable [] expected, byte[] value, boolean isPut) {
        return trySet(key, expected, value, isPut, false);
    }

    /// @param mayVanish whether a key that is absent before and afterwards counts as set
    boolean trySet(byte[] key, byte @Nullable [] expected, byte[] value, boolean isPut, boolean mayVanish) {
        Duration life = expected == null || isUniform ? forCreation() : ask(policy::getExpiryForUpdate);
        if (EXPIRED.equals(life)) {
            return expected == null || link.remote().asMap().remove(key, expected);
        }
        RemoteCache<byte[], byte[]> remote = link.remote();
        boolean isSet;
        if (expected == null) {
            // A removal since a processor began keeps its value out, as if that had been evicted at once.
            isSet = remote.insert(key, value, Objects.requireNonNull(life)) || (mayVanish && !remote.asMap().containsKey(key));
        } else {
            isSet = life == null ? remote.replaceKeepingExpiry(key, expected, value) : remote.asMap().replace(key, expected, value, life);
        }
        statistics.puts.add(isSet && isPut ? 1 : 0);
        return isSet;
    }

    /// In the loader of `key`, returns whether the cache is there to take the value.
    boolean isLoadClaimed(byte[] key) {
        return link.remote().expireLoadAfter(key, OWN);
    }

    /// In the loader of `key`, gives the value that it has found the time of a new entry.
    void noteLoaded(byte[] key) {
        boolean _ = link.remote().expireLoadAfter(key, forCreation());
    }

    /// Returns the key's value, or `null` after it has run `ifAbsent` or waited for a caller of any process that has.
    @SuppressWarnings("NullAway") // It overlooks that a loader may return null when the values are arrays.
    byte @Nullable [] getOrRun(byte[] key, Runnable ifAbsent) {
        byte[] stored = link.remote().get(key);
        return stored != null ? stored : link.remote().get(key, _ -> {
            // Neither its result nor its failure says anything to other callers.
            boolean _ = link.remote().expireLoadAfter(key, EXPIRED);
            ifAbsent.run();
            return null;
        });
    }

    /// Ends the loads of these keys, and has the node evict their entries unless they are written soon. Call it before the cache's writer
    /// runs, because this process may die between the write to the backend and the write to the cache.
    void expectChange(Collection<byte[]> keys) {
        link.remote().evictUnlessWritten(keys, CHANGE_WAIT);
    }

    /// Removes entries that may be outdated. The statistics leave that out.
    void drop(Collection<byte[]> keys) {
        long _ = link.remote().asMap().removeAll(keys);
    }

    /// As [#drop], unless the key has another value by now.
    void drop(byte[] key, byte[] expected) {
        boolean _ = link.remote().asMap().remove(key, expected);
    }

    boolean remove(byte[] key) {
        return counted(link.remote().remove(key));
    }

    boolean tryRemove(byte[] key, byte[] expected) {
        return counted(link.remote().asMap().remove(key, expected));
    }

    private boolean counted(boolean isRemoved) {
        statistics.removals.add(isRemoved ? 1 : 0);
        return isRemoved;
    }

    void removeAll(Collection<byte[]> keys) {
        statistics.removals.add(link.remote().asMap().removeAll(keys));
    }

    @Override
    public void close() {
        Conventions.close(policy, link);
    }
}
