package io.leasehold.structures.internal.map;

import com.google.common.base.Preconditions;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.structures.Codec;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.internal.handle.Handle;
import io.leasehold.structures.internal.handle.Origin;
import io.leasehold.structures.internal.handle.Service;
import io.leasehold.structures.internal.handle.StructureCalls;
import io.leasehold.structures.internal.map.state.MapContext;
import io.leasehold.structures.internal.memory.leased.LeaseTerms;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// Runs the operations that [MapCalls] sends, with the same engine as a client and on the encoded bytes. Thread-safe.
public final class MapService implements Service {
    private static final int RESULT_BYTES = 1 + 2 * Long.BYTES + Integer.BYTES;
    /// Reads over the local link cost less than a cache saves.
    private static final MapOptions OPTIONS = MapOptions.defaults().withLocationCacheEntries(0).withTimeout(StructureCalls.NODE_TIMEOUT);

    private final Handle<MapEngine<byte[], byte[]>> handle;

    /// Opens the map in `heap`.
    ///
    /// @param codecs the rest of its description
    public MapService(Session delegate, RemoteHeap heap, ByteBuffer codecs) {
        Codec<byte[]> keys = StructureCalls.getCodec(codecs);
        Codec<byte[]> values = StructureCalls.getCodec(codecs);
        handle = Handle.open(heap.name(), Origin.delegated(delegate, heap, LeaseTerms.DEFAULT), OPTIONS.timeout(),
                memory -> MapEngine.of(MapContext.open(heap.name(), memory, OPTIONS, keys, values)));
    }

    @Override
    public byte[] serve(ByteBuffer operations, boolean mayWrite) {
        MapContext<byte[], byte[]> context = handle.engine().context();
        MapCalls.getTime(operations, context.expiry());
        int count = operations.get();
        Preconditions.checkArgument(count >= 1 && count <= MapDriver.BATCH_KEYS, "%s operations in one call", count);
        List<byte[]> keys = new ArrayList<>(count);
        List<Change<byte[]>> changes = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            Change.Kind kind = MapCalls.KINDS.get(operations.get());
            long lifeNanos = operations.getLong();
            byte[] key = StructureCalls.getBytes(operations);
            byte[] value = StructureCalls.getBytes(operations);
            Change<byte[]> change = Change.get(context.codecs().values());
            change.become(kind, value, lifeNanos);
            Preconditions.checkArgument(mayWrite || !change.writes(), "a query must not write");
            Preconditions.checkArgument(key.length + value.length <= StructureCalls.ENTRY_BYTES_MAX, "the entry is too long for a call");
            keys.add(key);
            changes.add(change);
        }
        if (count == 1) {
            handle.once(map -> map.driver().run("call", keys.getFirst(), changes.getFirst()));
        } else {
            runBatch(keys, changes, mayWrite);
        }
        return results(changes, context);
    }

    private void runBatch(List<byte[]> keys, List<Change<byte[]>> changes, boolean mayWrite) {
        try {
            handle.once(map -> {
                map.driver().runBatch("call", keys, changes, 0, keys.size());
                return changes;
            });
        } catch (RuntimeException e) {
            // After a failure without effect, the results say which operations the client still has to run.
            if (mayWrite && !(e instanceof LeaseException typed && typed.effect() == LeaseException.Effect.NONE)) {
                throw OutcomeUnknownException.of("a batch broke off", e);
            }
        }
    }

    private static byte[] results(List<Change<byte[]>> changes, MapContext<?, ?> context) {
        int bytes = MapCalls.TIME_BYTES;
        for (Change<byte[]> change : changes) {
            bytes += RESULT_BYTES + StructureCalls.sizeOf(previous(change));
        }
        ByteBuffer results = ByteBuffer.allocate(bytes);
        MapCalls.putTime(results, context.expiry());
        for (Change<byte[]> change : changes) {
            results.put(!change.isDone() ? MapCalls.NOT_RUN : change.wasPresent() ? MapCalls.PRESENT : MapCalls.ABSENT);
            change.putLocation(results);
            StructureCalls.putBytes(results, previous(change));
        }
        return results.array();
    }

    private static byte[] previous(Change<byte[]> change) {
        return Objects.requireNonNullElse(change.previous(), MapCalls.NO_VALUE);
    }

    @Override
    public void close() {
        handle.close();
    }
}
