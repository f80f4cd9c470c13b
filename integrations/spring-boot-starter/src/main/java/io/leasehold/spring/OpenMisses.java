package io.leasehold.spring;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;
import com.google.common.collect.MapMaker;
import io.leasehold.integration.internal.CacheKeys.EntryKey;
import io.leasehold.structures.RemoteCache.Reservation;
import java.util.Collections;
import java.util.Set;

/// Tracks the reservations that this process holds in one cache, by key. It refers to them weakly. Thread-safe.
final class OpenMisses {
    /// The sets are weak values. Each miss refers to the set of its key, and so keeps that set reachable.
    private final LoadingCache<String, Set<Miss>> byKey = CacheBuilder.newBuilder().weakValues()
            .build(CacheLoader.from(() -> Collections.newSetFromMap(new MapMaker().weakKeys().concurrencyLevel(1).makeMap())));

    /// A key whose method is running, or whose result waits for a commit.
    static final class Miss implements AutoCloseable {
        final EntryKey key;
        final Reservation<byte[]> reservation;

        private final Set<Miss> ofKey;

        private Miss(EntryKey key, Reservation<byte[]> reservation, Set<Miss> ofKey) {
            this.key = key;
            this.reservation = reservation;
            this.ofKey = ofKey;
        }

        @Override
        public void close() {
            reservation.close();
            ofKey.remove(this);
        }
    }

    Miss add(EntryKey key, Reservation<byte[]> reservation) {
        Miss miss = new Miss(key, reservation, byKey.getUnchecked(key.text()));
        miss.ofKey.add(miss);
        return miss;
    }

    /// Gives up the reservations of a key, whose results then go uncached.
    void close(EntryKey key) {
        Set<Miss> misses = byKey.getIfPresent(key.text());
        if (misses != null) {
            misses.forEach(Miss::close);
        }
    }
}
