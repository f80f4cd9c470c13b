package io.leasehold.structures.internal.client.earlier;

import static io.leasehold.structures.internal.protocol.map.ManagedCallCodes.ABSENT;
import static io.leasehold.structures.internal.protocol.map.ManagedCallCodes.GIVE_UP;
import static io.leasehold.structures.internal.protocol.map.ManagedCallCodes.GRANTED;
import static io.leasehold.structures.internal.protocol.map.ManagedCallCodes.RETIME;

import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.client.map.called.CallTime;
import io.leasehold.structures.internal.client.map.called.KeyCalls;
import io.leasehold.structures.internal.client.map.called.MapCalls;
import io.leasehold.structures.internal.client.map.called.MapDialect;
import io.leasehold.structures.internal.client.map.change.MapPath;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.map.ChangeEvent;
import io.leasehold.structures.internal.protocol.map.ChangeKind;
import io.leasehold.structures.internal.protocol.map.KeyCall;
import io.leasehold.structures.internal.protocol.map.MapProtocol;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/// Sends the operations of a map in the first form of [MapProtocol], to a node of 0.2.0 to 0.4.0. Thread-safe.
record EarlierMapDialect<K, V>(MapContext<K, V> context, CallLink link, boolean isBefore030, boolean isBefore040)
        implements MapDialect<K, V> {
    private static final int FIRST_OPERATIONS_MAX = 64;
    /// A request has one byte for their number.
    private static final int OPERATIONS_MAX = 255;

    @Override
    public MapPath<K, V> pathOf(MapCalls<K, V> calls, Supplier<? extends MapPath<K, V>> rest) {
        return new ShortMapCalls<>(calls, rest);
    }

    @Override
    public int operationsMax() {
        return isBefore030 ? FIRST_OPERATIONS_MAX : OPERATIONS_MAX;
    }

    @Override
    public boolean overlapsCalls() {
        return false;
    }

    @Override
    public boolean carries(ChangeKind kind, int keyBytes, int valueBytes, long expectedBytes) {
        return !(isBefore030 && kind.compares())
                && Math.max((long) keyBytes + valueBytes, Integer.BYTES + expectedBytes) <= StructureCalls.ENTRY_BYTES_MAX;
    }

    @Override
    public ByteBuffer newRequest(boolean isUpdate, int count, int bytes) {
        return CallTime.write(context.expiry(), link.newLongRequest(isUpdate, MapProtocol.TIME_BYTES + 1 + bytes)).put((byte) count);
    }

    @Override
    public int locationBytes() {
        return MapProtocol.LOCATION_BYTES;
    }

    @Override
    public boolean takesExpiry() {
        return !isBefore030;
    }

    @Override
    public List<KeyCall.Reply> runOnKeys(List<KeyCall> calls, UnaryOperator<ByteBuffer> update) {
        return isBefore040 ? List.of(runAlone(calls.getFirst(), update)) : KeyCalls.run(calls, update);
    }

    private static KeyCall.Reply runAlone(KeyCall call, UnaryOperator<ByteBuffer> update) {
        if (call.code() > GIVE_UP) {
            return new KeyCall.Reply(ABSENT, 0, ChangeEvent.NONE);
        }
        KeyCall.Reply reply = KeyCalls.replyIn(update.apply(KeyCalls.onKey(call.code(), call.number(), call.key(), call.value())));
        if (call.lifeNanos() != 0 && reply.outcome() == GRANTED) {
            ByteBuffer _ = update.apply(KeyCalls.onKey(RETIME, call.lifeNanos(), call.key(), ChangeEvent.NONE));
        }
        return reply;
    }
}
