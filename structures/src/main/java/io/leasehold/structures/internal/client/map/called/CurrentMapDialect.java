package io.leasehold.structures.internal.client.map.called;

import io.leasehold.structures.internal.client.handle.CallLink;
import io.leasehold.structures.internal.client.map.change.MapPath;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.KeyValueBlock;
import io.leasehold.structures.internal.memory.FormatUpgrade;
import io.leasehold.structures.internal.protocol.call.StructureCalls;
import io.leasehold.structures.internal.protocol.map.ChangeKind;
import io.leasehold.structures.internal.protocol.map.KeyCall;
import io.leasehold.structures.internal.protocol.map.MapProtocol;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/// Sends the operations of a map as the batches of [MapProtocol], to a node that runs them all. Thread-safe.
public record CurrentMapDialect<K, V>(MapContext<K, V> context, CallLink link) implements MapDialect<K, V> {
    /// The node begins with so many while the client encodes the next.
    private static final int OPERATIONS_MAX = 256;

    @Override
    public MapPath<K, V> pathOf(MapCalls<K, V> calls, Supplier<? extends MapPath<K, V>> rest) {
        return new CalledMap<>(context, calls, rest);
    }

    @Override
    public int operationsMax() {
        return OPERATIONS_MAX;
    }

    @Override
    public boolean overlapsCalls() {
        return true;
    }

    @Override
    public boolean carries(ChangeKind kind, int keyBytes, int valueBytes, long expectedBytes) {
        if (keyBytes > KeyValueBlock.KEY_BYTES_MAX || Math.max(valueBytes, expectedBytes) > StructureCalls.VALUE_BYTES_MAX) {
            return false;
        }
        if (valueBytes > FormatUpgrade.RELEASED_VALUE_BYTES_MAX) {
            context.upgrade().requireFor(context.memory(), valueBytes, link.root()::tryUpgradeMap);
        }
        return true;
    }

    @Override
    public ByteBuffer newRequest(boolean isUpdate, int count, int bytes) {
        ByteBuffer request = link.newLongRequest(isUpdate, 1 + MapProtocol.TIME_BYTES + Short.BYTES + bytes).put(MapProtocol.BATCH);
        return CallTime.write(context.expiry(), request).putShort((short) count);
    }

    @Override
    public int locationBytes() {
        return 0;
    }

    @Override
    public boolean takesExpiry() {
        return true;
    }

    @Override
    public List<KeyCall.Reply> runOnKeys(List<KeyCall> calls, UnaryOperator<ByteBuffer> update) {
        return KeyCalls.run(calls, update);
    }
}
