package io.leasehold.jcache;

import io.leasehold.structures.MapOptions;
import io.leasehold.structures.RemoteCache;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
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

    private final RemoteCache<byte[], byte[]> remote;
    private final ExpiryPolicy policy;
    private final Statistics statistics;
    private final Attempts attempts;
    /// Whether a write gives the same time to a new entry and to an old one, and so need not know which it meets.
    private final boolean isUniform;

    Entries(RemoteCache<byte[], byte[]> remote, ExpiryPolicy policy, Statistics statistics, Attempts attempts) {
        this.attempts = attempts;
        this.remote = remote;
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
            LOG.log(System.Logger.Level.WARNING, "the expiry policy of " + remote + " has thrown, so the entry expires", e);
            return EXPIRED;
        }
    }

    private Duration forCreation() {
        return Objects.requireNonNullElse(ask(policy::getExpiryForCreation), OWN);
    }

    void noteAccess(byte[] key, byte[] value) {
        Duration life = ask(policy::getExpiryForAccess);
        if (EXPIRED.equals(life)) {
            remote.asMap().remove(key, value);
        } else if (life != null) {
            remote.expire(key, life);
        }
    }

    /// Stores a value.
    ///
    /// @param isPut false for a load, which the statistics leave out
    void set(byte[] key, byte[] value, boolean isPut) {
        if (isUniform) {
            remote.put(key, value, forCreation());
            statistics.puts.add(isPut ? 1 : 0);
            return;
        }
        // Most writes follow a miss. A policy of the program's is only asked about a creation when the key is known to be absent.
        boolean mayGuess = (policy instanceof CreatedExpiryPolicy || policy instanceof AccessedExpiryPolicy)
                && !forCreation().equals(EXPIRED);
        if (!mayGuess || !trySet(key, null, value, isPut)) {
            attempts.until(() -> trySet(key, remote.get(key), value, isPut));
        }
    }

    void putAll(Map<byte[], byte[]> all) {
        if (isUniform) {
            remote.asMap().putAll(all, forCreation());
            statistics.puts.add(all.size());
        } else {
            all.forEach((key, value) -> set(key, value, true));
        }
    }

    /// As [#set], but returns false unless the key has the value `expected`, or none if that is `null`.
    boolean trySet(byte[] key, byte @Nullable [] expected, byte[] value, boolean isPut) {
        Duration life = expected == null || isUniform ? forCreation() : ask(policy::getExpiryForUpdate);
        if (EXPIRED.equals(life)) {
            return expected == null || remote.asMap().remove(key, expected);
        }
        boolean isSet;
        if (expected == null) {
            isSet = remote.asMap().putIfAbsent(key, value, Objects.requireNonNull(life)) == null;
        } else {
            isSet = life == null ? remote.replaceKeepingExpiry(key, expected, value) : remote.asMap().replace(key, expected, value, life);
        }
        statistics.puts.add(isSet && isPut ? 1 : 0);
        return isSet;
    }

    /// Loads a missing key in one process at a time, and returns its value.
    byte @Nullable [] load(byte[] key, Supplier<byte @Nullable []> loader) {
        List<byte @Nullable []> loaded = new ArrayList<>();
        // The caller that this one has waited for may have been a processor that stored nothing, which says nothing about the backend.
        while (loaded.isEmpty()) {
            byte[] found = getOrLoad(key, () -> {
                byte[] value = loader.get();
                loaded.add(value);
                if (value == null || policy instanceof EternalExpiryPolicy) {
                    return value;
                }
                trySet(key, null, value, false);
                return null;
            });
            if (found != null) {
                return found;
            }
        }
        return loaded.getFirst();
    }

    /// Returns the key's value, or `null` after it has run `ifAbsent` or waited for a caller of any process that has.
    byte @Nullable [] getOrRun(byte[] key, Runnable ifAbsent) {
        return getOrLoad(key, () -> {
            ifAbsent.run();
            return null;
        });
    }

    @SuppressWarnings("NullAway") // It overlooks that a loader may return null when the values are arrays.
    private byte @Nullable [] getOrLoad(byte[] key, Supplier<byte @Nullable []> loader) {
        return remote.get(key, _ -> loader.get());
    }

    boolean remove(byte[] key) {
        return counted(remote.remove(key));
    }

    boolean tryRemove(byte[] key, byte[] expected) {
        return counted(remote.asMap().remove(key, expected));
    }

    private boolean counted(boolean isRemoved) {
        statistics.removals.add(isRemoved ? 1 : 0);
        return isRemoved;
    }

    void removeAll(Collection<byte[]> keys) {
        statistics.removals.add(remote.asMap().removeAll(keys));
    }

    @Override
    public void close() {
        Conventions.close(policy, remote);
    }
}
