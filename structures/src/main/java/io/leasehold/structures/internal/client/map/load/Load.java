package io.leasehold.structures.internal.client.map.load;

import com.google.common.base.Throwables;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.structures.Codec;
import io.leasehold.structures.internal.client.map.change.Change;
import io.leasehold.structures.internal.format.map.MapRoot;
import io.leasehold.structures.internal.protocol.map.KeyCall;
import io.leasehold.structures.internal.protocol.map.ManagedCallCodes;
import io.leasehold.structures.internal.protocol.map.ManagedEntryLengths;
import io.leasehold.structures.internal.retry.Retry;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.value.ArrayCodec;
import io.leasehold.structures.internal.value.Expected;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// Serves one call that has missed keys of a cache. Not thread-safe.
///
/// It loads the keys whose claims it gets, and then waits for those that others have claimed, so it holds no claim while it waits. A write
/// ends the claim on its key. A caller thus shares only a load that began after each write that it may have seen, and for a load without a
/// claim that means one that began after the call.
final class Load<K, V> {
    private static final long PAUSE_MIN_NANOS = 250_000;
    private static final long PAUSE_MAX_NANOS = 50_000_000;
    /// After it has waited for so many claims of other callers, a caller loads without a claim. Processes cannot share a loader's failure,
    /// so each would otherwise wait for all earlier processes to fail in turn.
    private static final int FOREIGN_CLAIMS_MAX = 2;

    private final CacheCalls<K, V> calls;
    private final Flights flights;
    private final Renewer renewer;
    private final boolean isStrict;
    private final Function<List<K>, List<@Nullable V>> loader;
    private final Codec<V> values;
    private final long arrival;
    private RetryDeadline deadline;
    private boolean awaitsClaims;
    private KeyCall.@Nullable Reply firstReply;

    /// A key, and how far the call has got with it.
    private final class Wanted {
        final K key;
        final Flight.Key id;
        /// Of the claim that it has been granted, or waits for.
        long token;
        boolean isGranted;
        int foreignClaims;
        boolean hasDiscarded;
        /// Why it does without a claim; `null` while it asks for one.
        @Nullable String fallback;
        /// Whether it waits for no other caller any more.
        boolean isAlone;
        @Nullable Flight flight;
        @Nullable V value;
        boolean isDone;

        Wanted(K key, Flight.Key id) {
            this.key = key;
            this.id = id;
        }

        byte[] bytes() {
            return id.bytes().array();
        }

        void finish(@Nullable V result) {
            value = result;
            isDone = true;
            if (fallback != null) {
                calls.noteFallback(fallback);
            }
        }
    }

    /// @param isStrict whether a failure of the cache is one of the call
    /// @param loader returns a value or `null` for each key
    Load(CacheCalls<K, V> calls, Flights flights, Renewer renewer, boolean isStrict, Function<List<K>, List<@Nullable V>> loader) {
        this.calls = calls;
        this.flights = flights;
        this.renewer = renewer;
        this.isStrict = isStrict;
        this.loader = loader;
        values = calls.store().codecs().values();
        arrival = flights.lastSequence();
        deadline = newDeadline();
    }

    /// Makes the call wait for a claim until its timeout. A loader that stores its own value needs one to notice the writes in between.
    Load<K, V> awaitingClaims() {
        awaitsClaims = true;
        return this;
    }

    /// Has a call with one key begin with the reply to a claim that the caller has made itself, if there is one.
    Load<K, V> after(KeyCall.@Nullable Reply claim) {
        firstReply = claim;
        return this;
    }

    private RetryDeadline newDeadline() {
        return MapRoot.limitOf(calls.store().options()).start(calls.pacing, "get of cache '" + calls.name + "'");
    }

    private Flight.Key idOf(K key) {
        return new Flight.Key(calls.name, ByteBuffer.wrap(calls.encode(key)));
    }

    /// Returns a value or `null` for each key.
    List<@Nullable V> run(List<K> keys) {
        Map<Flight.Key, Wanted> distinct = new LinkedHashMap<>();
        List<Wanted> all = keys.stream().map(key -> distinct.computeIfAbsent(idOf(key), id -> new Wanted(key, id))).toList();
        List<Wanted> open = new ArrayList<>(distinct.values());
        for (Wanted wanted : open) {
            Optional.ofNullable(flights.find(wanted.id, Flight::isOwn)).ifPresent(Flight::requireNoCycle);
            wanted.fallback = fits(wanted, 0) ? null : "a key is too long";
        }
        for (int pauses = 0; !open.isEmpty(); pauses++) {
            claim(open.stream().filter(wanted -> wanted.fallback == null).toList());
            open.removeIf(wanted -> wanted.isDone);
            open.forEach(this::board);
            load(open.stream().filter(wanted -> wanted.flight != null && wanted.flight.isOwn()).toList());
            open.removeIf(wanted -> wanted.isDone);
            await(open, pauses);
            open.removeIf(wanted -> wanted.isDone);
        }
        List<@Nullable V> results = new ArrayList<>();
        all.forEach(wanted -> results.add(wanted.value));
        return results;
    }

    /// Loads a key that the caller has claimed, and returns whether the cache can take the result.
    boolean runClaimed(K key, long token) {
        Wanted wanted = new Wanted(key, idOf(key));
        wanted.flight = flights.begin(wanted.id, token);
        load(List.of(wanted));
        return wanted.fallback == null;
    }

    private boolean fits(Wanted wanted, int valueBytes) {
        if (isStrict) {
            ManagedEntryLengths.requireLengths(wanted.bytes().length, valueBytes);
        }
        return ManagedEntryLengths.areLengths(wanted.bytes().length, valueBytes);
    }

    private void claim(List<Wanted> some) {
        KeyCall.Reply known = firstReply;
        if (known != null) {
            firstReply = null;
            some.forEach(wanted -> take(wanted, known));
            return;
        }
        List<KeyCall> claims = some.stream().map(wanted -> new KeyCall(ManagedCallCodes.CLAIM, wanted.token, wanted.bytes())).toList();
        if (!isStrict) {
            calls.tryAll(claims, (i, reply) -> take(some.get(i), reply), (i, failure) -> some.get(i).fallback = messageOf(failure));
            return;
        }
        // A claim whose response was lost lapses by itself.
        List<KeyCall.Reply> replies = new Retry(deadline.what(), MapRoot.limitOf(calls.store().options()), calls.pacing)
                .run((failure, limit) -> failure instanceof OutcomeUnknownException && !limit.isOver(), () -> calls.runAll("get", claims));
        IntStream.range(0, some.size()).forEach(i -> take(some.get(i), replies.get(i)));
    }

    private static String messageOf(RuntimeException failure) {
        return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    }

    private void take(Wanted wanted, KeyCall.Reply reply) {
        wanted.isGranted = reply.outcome() == ManagedCallCodes.GRANTED;
        if (reply.outcome() == ManagedCallCodes.ABSENT) {
            wanted.finish(null);
        } else if (reply.outcome() == ManagedCallCodes.PRESENT) {
            takeStored(wanted, MemorySegment.ofArray(reply.value()));
        } else if (!awaitsClaims && reply.number() == 0) {
            wanted.fallback = "the node has no room for another claim";
        } else if (!awaitsClaims && !wanted.isGranted && reply.number() != wanted.token && ++wanted.foreignClaims > FOREIGN_CLAIMS_MAX) {
            wanted.fallback = "the loads of other callers keep ending without a value";
        }
        wanted.token = reply.number();
    }

    private void takeStored(Wanted wanted, MemorySegment bytes) {
        V value;
        try {
            value = values.decode(bytes);
        } catch (RuntimeException e) {
            if (isStrict) {
                throw e;
            }
            discard(wanted, bytes, "an entry cannot be decoded: " + messageOf(e));
            return;
        }
        wanted.finish(value);
    }

    /// Removes an unreadable entry, so that the next claim is granted.
    private void discard(Wanted wanted, MemorySegment bytes, String reason) {
        if (wanted.hasDiscarded) {
            wanted.fallback = reason;
            return;
        }
        wanted.hasDiscarded = true;
        try {
            Change<V> _ = calls.store().run("get", wanted.key, Change.remove(values, new Expected(bytes, _ -> false)));
            calls.noteFallback(reason);
        } catch (LeaseException _) {
            wanted.fallback = reason;
        }
    }

    /// Finds the flight that is to bring the key's value, or begins it. There is none while another process has the claim.
    private void board(Wanted wanted) {
        if (wanted.fallback != null) {
            wanted.flight = wanted.isAlone ? flights.begin(wanted.id, 0) : flights.findOrBeginUnclaimed(wanted.id);
        } else if (wanted.isGranted) {
            wanted.flight = flights.begin(wanted.id, wanted.token);
        } else {
            wanted.flight = wanted.token == 0 ? null : flights.find(wanted.id, flight -> flight.token == wanted.token);
        }
    }

    private void load(List<Wanted> own) {
        if (own.isEmpty()) {
            return;
        }
        List<Flight> begun = own.stream().map(wanted -> Objects.requireNonNull(wanted.flight)).toList();
        begun.stream().filter(flight -> flight.token != 0).forEach(renewer::add);
        List<Flight.Outcome> outcomes = new ArrayList<>();
        try {
            List<@Nullable V> loaded = loader.apply(own.stream().map(wanted -> wanted.key).toList());
            for (Wanted wanted : own) {
                V value = loaded.get(outcomes.size());
                byte[] bytes = value == null ? null : ArrayCodec.encode(values, value);
                if (bytes != null && !fits(wanted, bytes.length)) {
                    wanted.fallback = "a value of " + bytes.length + " bytes is too long";
                }
                outcomes.add(new Flight.Outcome(bytes, null, true));
                wanted.finish(value);
            }
        } catch (Throwable e) {
            // A loader that was cancelled says nothing about the source.
            boolean isCancelled = Thread.currentThread().isInterrupted()
                    || Throwables.getCausalChain(e).stream().anyMatch(InterruptedException.class::isInstance);
            outcomes.addAll(Collections.nCopies(own.size() - outcomes.size(), new Flight.Outcome(null, e, !isCancelled)));
            throw e;
        } finally {
            land(begun, outcomes);
        }
    }

    private void land(List<Flight> begun, List<Flight.Outcome> outcomes) {
        try {
            begun.forEach(renewer::remove);
            calls.tell(IntStream.range(0, begun.size()).filter(i -> begun.get(i).token != 0 && !begun.get(i).isSettled)
                    .mapToObj(i -> resultOf(begun.get(i), outcomes.get(i))).toList());
        } finally {
            IntStream.range(0, begun.size()).forEach(i -> flights.end(begun.get(i),
                    i < outcomes.size() && !begun.get(i).isPrivate() ? outcomes.get(i) : new Flight.Outcome(null, null, false)));
        }
    }

    private static KeyCall resultOf(Flight flight, Flight.Outcome outcome) {
        byte[] key = flight.key.bytes().array();
        byte[] value = outcome.value();
        if (value != null && flight.lifeNanos >= 0 && ManagedEntryLengths.areLengths(key.length, value.length)) {
            return new KeyCall(ManagedCallCodes.FILL, flight.token, flight.lifeNanos, key, value);
        }
        boolean isFruitless = value == null && outcome.failure() == null && !flight.isPrivate();
        return new KeyCall(isFruitless ? ManagedCallCodes.FIND_NOTHING : ManagedCallCodes.GIVE_UP, flight.token, key);
    }

    private void await(List<Wanted> open, int pauses) {
        try {
            boolean polls = false;
            for (Wanted wanted : open) {
                Flight flight = wanted.flight;
                Flight.Outcome outcome = flight == null ? null : flight.await(deadline.remaining());
                if (flight != null && outcome != null && outcome.isShared()) {
                    share(wanted, outcome, flight.token != 0 || flight.sequence > arrival);
                }
                polls |= flight == null && (wanted.token != 0 || awaitsClaims);
            }
            if (polls && Thread.interrupted()) {
                throw new InterruptedException();
            }
            if (deadline.isOver()) {
                stopWaiting(open);
            } else if (polls) {
                calls.pacing.backOff(pauses, PAUSE_MIN_NANOS, PAUSE_MAX_NANOS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            CancellationException cancelled = new CancellationException(deadline.what() + " was interrupted while another caller loaded");
            cancelled.initCause(e);
            throw cancelled;
        }
    }

    private void share(Wanted wanted, Flight.Outcome outcome, boolean isFresh) {
        Throwable failure = outcome.failure();
        byte[] bytes = outcome.value();
        if (failure != null) {
            Throwables.throwIfUnchecked(failure);
            throw new CompletionException(failure);
        }
        if (isFresh) {
            try {
                wanted.finish(bytes == null ? null : values.decode(MemorySegment.ofArray(bytes).asReadOnly()));
            } catch (RuntimeException e) {
                wanted.fallback = "another caller's value cannot be decoded: " + messageOf(e);
                wanted.isAlone = true;
            }
        }
    }

    private void stopWaiting(List<Wanted> open) {
        for (Wanted wanted : open) {
            if (!wanted.isDone && isStrict) {
                throw deadline.conflict(wanted.token == 0 && wanted.fallback == null ? "the node has no room for another load"
                        : "another caller is still loading the key", null);
            }
            wanted.isAlone = wanted.fallback != null;
            wanted.fallback = "another caller's loader takes longer than the timeout";
        }
        deadline = newDeadline();
    }
}
