package io.leasehold.structures;

import com.google.common.base.Preconditions;
import com.google.common.collect.Range;
import io.leasehold.structures.internal.map.CacheType;
import io.leasehold.structures.internal.map.layout.MapTraits;
import io.leasehold.structures.internal.map.state.MapCodecs;
import io.leasehold.structures.internal.type.HandleSettings;
import java.time.Duration;
import java.util.Objects;

/// Opens a cache of a [Leasehold] client. Not thread-safe.
///
/// A cache stores its bound and its two expiry times. If the caller sets none of them, an existing cache is opened as it is; otherwise
/// all must match. The default bound is 64 MiB.
///
/// @param <K> the keys
/// @param <V> the values
public final class CacheBuilder<K, V> {
    private static final long DEFAULT_BYTES = 64 << 20;

    private final Leasehold client;
    private final String name;
    private final MapCodecs<K, V> codecs;
    private MapOptions options = MapOptions.defaults();
    private AccessPath path = AccessPath.AUTOMATIC;
    private HandleSettings settings = HandleSettings.DEFAULT.recreating();
    private long maximumSize;
    private long maximumBytes;
    private long afterWriteNanos;
    private long afterAccessNanos;

    CacheBuilder(Leasehold client, String name, Codec<K> keys, Codec<V> values) {
        this.client = client;
        this.name = Objects.requireNonNull(name, "name");
        codecs = MapCodecs.of(Objects.requireNonNull(keys, "keys"), Objects.requireNonNull(values, "values"));
    }

    /// Bounds the number of entries. In a cluster each partition gets an equal part of the bound.
    public CacheBuilder<K, V> maximumSize(long entries) {
        maximumSize = bound("maximumSize", entries, maximumBytes);
        return this;
    }

    /// Bounds the memory of the entries instead. Each counts with its key, its value and 40 bytes, rounded up to a multiple of 64.
    public CacheBuilder<K, V> maximumBytes(long bytes) {
        maximumBytes = bound("maximumBytes", bytes, maximumSize);
        return this;
    }

    private static long bound(String setting, long value, long other) {
        Preconditions.checkArgument(value > 0, "%s %s is less than 1", setting, value);
        Preconditions.checkArgument(other == 0, "a cache has either maximumSize or maximumBytes");
        return value;
    }

    /// Has an entry expire so long after it was last written.
    public CacheBuilder<K, V> expireAfterWrite(Duration time) {
        afterWriteNanos = nanos("expireAfterWrite", time);
        return this;
    }

    /// Has an entry expire when it was neither read nor written for so long, or up to a sixteenth longer. A one-sided read counts once it
    /// is reported, after about 20 ms, and not at all if the report is lost.
    public CacheBuilder<K, V> expireAfterAccess(Duration time) {
        afterAccessNanos = nanos("expireAfterAccess", time);
        return this;
    }

    private static long nanos(String setting, Duration time) {
        Preconditions.checkArgument(Range.closed(Duration.ofMillis(1), MapOptions.TIME_TO_LIVE_MAX).contains(time),
                "%s %s is outside 1 ms to %s", setting, time, MapOptions.TIME_TO_LIVE_MAX);
        return time.toNanos();
    }

    /// Sets how long an operation may take, including its wait for an unreachable node or for another caller's loader.
    public CacheBuilder<K, V> timeout(Duration timeout) {
        options = options.withTimeout(timeout);
        return this;
    }

    /// Keeps values that the handle has read.
    public CacheBuilder<K, V> nearCache(NearCache cache) {
        options = options.withNearCache(Objects.requireNonNull(cache, "cache"));
        return this;
    }

    /// Forces one-sided reads or calls; by default the link decides, as for a map. Writes are always calls.
    public CacheBuilder<K, V> path(AccessPath accessPath) {
        path = Objects.requireNonNull(accessPath, "path");
        return this;
    }

    /// Has the handle fail when the cache is destroyed, or is lost with a restarted node. By default it goes on with an empty one.
    public CacheBuilder<K, V> failIfLost() {
        settings = HandleSettings.DEFAULT;
        return this;
    }

    /// Opens the cache, and creates it if there is none. The client closes the handle unless the caller does so first.
    ///
    /// @throws IllegalArgumentException if the cache exists with other codecs or settings, or a node is of 0.2.0 or older
    public RemoteCache<K, V> open() {
        boolean isBounded = maximumSize > 0 || maximumBytes > 0;
        MapTraits traits = new MapTraits(true, maximumSize, isBounded ? maximumBytes : DEFAULT_BYTES, afterWriteNanos, afterAccessNanos);
        RemoteCache<K, V> cache = new RemoteCache<>(name,
                CacheType.TYPE.open(client.opener, name, codecs, options, path, traits, isBounded || traits.expires(), settings));
        // A program may keep only the map.
        client.own(cache.asMap());
        return cache;
    }
}
