package io.leasehold.structures.internal.client.map.load;

import com.google.common.collect.Lists;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.handle.Share;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.client.map.onesided.MapDriver;
import io.leasehold.structures.internal.client.map.store.MapStore;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.protocol.map.KeyCall;
import io.leasehold.structures.internal.protocol.map.ManagedCallCodes;
import io.leasehold.structures.internal.protocol.map.ManagedEntryLengths;
import io.leasehold.structures.internal.retry.Retry;
import io.leasehold.structures.internal.retry.RetryBudget;
import io.leasehold.structures.internal.value.ArrayCodec;
import java.lang.System.Logger.Level;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Runs the reads of one handle of a cache that load what they miss. Thread-safe.
public final class Loads<K, V> {
    private static final System.Logger LOG = System.getLogger(Loads.class.getName());

    private final CacheCalls<K, V> calls;
    private final Flights flights;
    private final Renewer renewer;
    private final boolean isStrict;
    private final @Nullable Refresher<K, V> refresher;
    /// Misses come in runs, as in a cold cache. The call after one therefore asks for the claim along with the entry.
    private volatile boolean hasMissed;

    /// @param isStrict whether a failure of the cache is one of the call
    /// @param refreshNanos 0 for never
    public Loads(String name, Share<MapStore<K, V>> share, Flights flights, boolean isStrict, long refreshNanos) {
        calls = new CacheCalls<>(name, share);
        this.flights = flights;
        this.isStrict = isStrict;
        renewer = new Renewer(calls);
        refresher = refreshNanos == 0 ? null : new Refresher<>(calls, refreshNanos);
    }

    public long fallbacks() {
        return calls.fallbacks();
    }

    private Load<K, V> loadOfOne(boolean strictly, Function<? super K, ? extends @Nullable V> loader) {
        return new Load<>(calls, flights, renewer, strictly, keys -> Collections.<@Nullable V>singletonList(loader.apply(keys.getFirst())));
    }

    public @Nullable V get(K key, Function<? super K, ? extends @Nullable V> loader) {
        KeyCall.Reply claim = hasMissed ? tryReadOrClaim(key) : null;
        V value = claim != null ? valueIn(claim) : isStrict ? calls.store().get(key) : tryGet(key);
        if (hasMissed != (value == null)) {
            hasMissed = value == null;
        }
        if (value == null) {
            return loadOfOne(isStrict, loader).after(claim).run(List.of(key)).getFirst();
        }
        if (refresher != null) {
            refresher.noteHit(key, () -> loadOfOne(isStrict, loader));
        }
        return value;
    }

    /// Returns `null` if the read has yet to be made, which then also deals with any failure.
    private KeyCall.@Nullable Reply tryReadOrClaim(K key) {
        try {
            byte[] bytes = calls.encode(key);
            Supplier<KeyCall.@Nullable Reply> attempt =
                    () -> calls.store().<KeyCall.@Nullable Reply>onKey(bytes, map -> map.tryReadOrClaim(bytes));
            // The load of a key that this thread is loading already fails, and would leave its claim to lapse.
            return calls.isCutOff(key) || !ManagedEntryLengths.areLengths(bytes.length, 0) || ownFlightOf(bytes) != null ? null
                    : CacheCalls.<KeyCall.@Nullable Reply>briefly(attempt);
        } catch (LeaseException e) {
            if (!isStrict && (Retry.isOutage(e) || e instanceof OutcomeUnknownException)) {
                // The call must wait neither for the node a second time, nor for a claim of its own.
                calls.noteFailure(calls.store().partitionOf(calls.encode(key)), e);
            }
            return null;
        }
    }

    private @Nullable V valueIn(KeyCall.Reply claim) {
        try {
            return claim.outcome() != ManagedCallCodes.PRESENT ? null : ArrayCodec.decode(calls.store().codecs().values(), claim.value());
        } catch (RuntimeException e) {
            LOG.log(Level.DEBUG, "an entry cannot be decoded, which its load reports or mends", e);
            return null;
        }
    }

    private @Nullable V tryGet(K key) {
        try {
            return calls.isCutOff(key) ? null : CacheCalls.<@Nullable V>briefly(() -> calls.store().get(key));
        } catch (LeaseException e) {
            calls.noteFailure(calls.store().partitionOf(calls.encode(key)), e);
        } catch (RuntimeException e) {
            LOG.log(Level.DEBUG, "a read has failed, and its load tells whether the entry is at fault", e);
        }
        return null;
    }

    public Map<K, V> getAll(Collection<? extends K> keys, Function<? super Set<K>, ? extends Map<? extends K, ? extends V>> loader) {
        Supplier<Load<K, V>> load = () -> new Load<>(calls, flights, renewer, isStrict, some -> {
            Map<? extends K, ? extends V> loaded = loader.apply(Collections.unmodifiableSet(new LinkedHashSet<>(some)));
            List<@Nullable V> values = new ArrayList<>();
            some.forEach(key -> values.add(loaded.get(key)));
            return values;
        });
        Map<K, @Nullable V> all = new LinkedHashMap<>();
        keys.forEach(key -> all.put(Objects.requireNonNull(key, "key"), null));
        Lists.partition(List.copyOf(all.keySet()), MapDriver.BATCH_KEYS).forEach(some -> read(some, all));
        List<K> missing = new ArrayList<>();
        all.forEach((key, value) -> {
            if (value == null) {
                missing.add(key);
            } else if (refresher != null) {
                refresher.noteHit(key, load);
            }
        });
        Iterator<@Nullable V> loaded = load.get().run(missing).iterator();
        Map<K, V> found = new LinkedHashMap<>();
        all.forEach((key, hit) -> Optional.ofNullable(hit != null ? hit : loaded.next()).ifPresent(value -> found.put(key, value)));
        return found;
    }

    private void read(List<K> keys, Map<K, @Nullable V> into) {
        MapStore.Changes<K, V> gets = new MapStore.Changes<>("getAll", false, 0);
        keys.stream().filter(key -> !calls.isCutOff(key)).forEach(key -> gets.add(key, Change.get(calls.store().codecs().values())));
        Supplier<Boolean> read = () -> {
            calls.store().run(gets);
            return true;
        };
        try {
            if (gets.to != 0 && isStrict) {
                boolean _ = read.get();
            } else if (gets.to != 0) {
                CacheCalls.briefly(read);
            }
        } catch (RuntimeException e) {
            if (isStrict) {
                throw e;
            }
            LOG.log(Level.DEBUG, "a read has failed, and the loads of its keys tell why", e);
        }
        IntStream.range(0, gets.to).forEach(i -> into.put(gets.keys.get(i), gets.changes.get(i).previous()));
    }

    /// Unlike [#get] it returns only a value that the cache has had, so the function runs again if a write has come between.
    public @Nullable V computeIfAbsent(K key, Function<? super K, ? extends @Nullable V> function) {
        RetryBudget budget = MapRoot.limitOf(calls.store().options()).budget(calls.pacing, "computeIfAbsent of '" + calls.name + "'");
        for (;; budget.lostRace()) {
            List<@Nullable V> own = new ArrayList<>();
            Function<K, @Nullable V> inserting = _ -> {
                V made = function.apply(key);
                if (made == null || insert(key, made, 0)) {
                    own.add(made);
                }
                return null;
            };
            V value = calls.store().get(key);
            value = value != null ? value : loadOfOne(true, inserting).awaitingClaims().run(List.of(key)).getFirst();
            if (value != null || !own.isEmpty()) {
                return value != null ? value : own.getFirst();
            }
        }
    }

    /// Stores a value for an absent key, and returns whether it has. In the key's loader it has not if a write has come since that began.
    public boolean insert(K key, V value, long lifeNanos) {
        Flight flight = ownFlight(key);
        Codec<V> values = calls.store().codecs().values();
        if (flight == null || flight.token == 0) {
            Optional.ofNullable(flight).ifPresent(unclaimed -> unclaimed.isSettled = true);
            return calls.store().run("putIfAbsent", key, Change.putIfAbsent(values, value, lifeNanos)).hasChanged();
        }
        byte[] bytes = ArrayCodec.encode(values, value);
        ManagedEntryLengths.requireLengths(flight.key.bytes().remaining(), bytes.length);
        flight.isSettled = true;
        KeyCall fill = new KeyCall(ManagedCallCodes.FILL, flight.token, lifeNanos, flight.key.bytes().array(), bytes);
        return calls.runAll("a load", List.of(fill)).getFirst().outcome() == ManagedCallCodes.GRANTED;
    }

    /// See [ReservedLoad#begin].
    public @Nullable ReservedLoad<V> reserve(K key) {
        return ReservedLoad.begin(calls, renewer, calls.encode(key));
    }

    /// Sets [Flight#lifeNanos] of this thread's load of `key`, and returns whether that has a claim.
    public boolean setLifeOfLoad(K key, long lifeNanos) {
        Flight flight = ownFlight(key);
        if (flight != null) {
            flight.lifeNanos = lifeNanos;
        }
        return flight != null && flight.token != 0;
    }

    private @Nullable Flight ownFlight(K key) {
        return ownFlightOf(calls.encode(key));
    }

    private @Nullable Flight ownFlightOf(byte[] key) {
        return flights.find(new Flight.Key(calls.name, ByteBuffer.wrap(key)), Flight::isOwn);
    }

    /// See [ManagedCallCodes#DOOM].
    public void doom(Collection<? extends K> keys, long nanos) {
        List<KeyCall.Reply> _ = calls.runAll("a write", keys.stream().map(calls::encode)
                .filter(key -> ManagedEntryLengths.areLengths(key.length, 0)).map(key -> new KeyCall(ManagedCallCodes.DOOM, nanos, key))
                .toList());
    }
}
