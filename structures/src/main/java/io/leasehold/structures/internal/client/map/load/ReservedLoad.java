package io.leasehold.structures.internal.client.map.load;

import io.leasehold.structures.internal.protocol.map.KeyCall;
import io.leasehold.structures.internal.protocol.map.ManagedCallCodes;
import io.leasehold.structures.internal.protocol.map.ManagedEntryLengths;
import io.leasehold.structures.internal.value.ArrayCodec;
import java.lang.ref.WeakReference;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Holds the claim on a key for a load that its caller ends later, on any thread. Thread-safe.
///
/// If another caller has the claim, this one shares its token instead of waiting. A write ends the claim for both, and the first value
/// that comes is stored.
public final class ReservedLoad<V> {
    /// Renewals stop after this time, since the garbage collector may never find a reservation that its caller has dropped.
    private static final long LIFE_NANOS = TimeUnit.HOURS.toNanos(1);

    private final CacheCalls<?, V> calls;
    private final Renewer renewer;
    private final Flight flight;
    private final boolean isFirst;
    private final AtomicBoolean isOver = new AtomicBoolean();

    private ReservedLoad(CacheCalls<?, V> calls, Renewer renewer, Flight flight, boolean isFirst) {
        this.calls = calls;
        this.renewer = renewer;
        this.flight = flight;
        this.isFirst = isFirst;
    }

    /// Returns `null` if the key has an entry, or the node has no room for another claim.
    static <V> @Nullable ReservedLoad<V> begin(CacheCalls<?, V> calls, Renewer renewer, byte[] key) {
        ManagedEntryLengths.requireLengths(key.length, 0);
        KeyCall.Reply reply = calls.runAll("reserve", List.of(new KeyCall(ManagedCallCodes.CLAIM, 0, key))).getFirst();
        if (reply.outcome() == ManagedCallCodes.PRESENT || reply.number() == 0) {
            return null;
        }
        Flight flight = new Flight(new Flight.Key(calls.name, ByteBuffer.wrap(key)), reply.number(), 0);
        ReservedLoad<V> load = new ReservedLoad<>(calls, renewer, flight, reply.outcome() == ManagedCallCodes.GRANTED);
        WeakReference<ReservedLoad<V>> held = new WeakReference<>(load);
        long startNanos = calls.pacing.clock().getAsLong();
        renewer.addWhile(flight, () -> !held.refersTo(null) && calls.pacing.clock().getAsLong() - startNanos < LIFE_NANOS);
        return load;
    }

    /// Ends the load, and returns whether the cache has stored its value.
    public boolean fill(V value) {
        byte[] bytes = ArrayCodec.encode(calls.store().codecs().values(), value);
        ManagedEntryLengths.requireLengths(key().length, bytes.length);
        return tryEnd() && calls.runAll("fill", List.of(new KeyCall(ManagedCallCodes.FILL, flight.token, 0, key(), bytes))).getFirst()
                .outcome() == ManagedCallCodes.GRANTED;
    }

    /// Ends the load, unless it has ended.
    public void giveUp() {
        if (tryEnd() && isFirst) {
            calls.tell(List.of(new KeyCall(ManagedCallCodes.GIVE_UP, flight.token, key())));
        }
    }

    private boolean tryEnd() {
        renewer.remove(flight);
        return isOver.compareAndSet(false, true);
    }

    private byte[] key() {
        return flight.key.bytes().array();
    }
}
