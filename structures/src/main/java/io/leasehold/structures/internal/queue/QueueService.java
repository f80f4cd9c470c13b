package io.leasehold.structures.internal.queue;

import com.google.common.base.Preconditions;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Codec;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.internal.handle.Handle;
import io.leasehold.structures.internal.handle.Origin;
import io.leasehold.structures.internal.handle.Service;
import io.leasehold.structures.internal.handle.StructureCalls;
import io.leasehold.structures.internal.memory.leased.LeaseTerms;
import io.leasehold.structures.internal.queue.layout.QueueSlot;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/// Runs the operations that [QueueCalls] sends, with the same engine as a client and on the encoded bytes. Thread-safe.
public final class QueueService implements Service {
    private static final QueueOptions OPTIONS = QueueOptions.unbounded().withTimeout(StructureCalls.NODE_TIMEOUT);

    private final Handle<QueueEngine<byte[]>> handle;

    /// Opens the queue in `heap`.
    ///
    /// @param codecs the rest of its description
    public QueueService(Session delegate, RemoteHeap heap, ByteBuffer codecs) {
        Codec<byte[]> codec = StructureCalls.getCodec(codecs);
        handle = Handle.open(heap.name(), Origin.delegated(delegate, heap, LeaseTerms.PASSING), OPTIONS.timeout(),
                memory -> QueueEngine.open(memory, heap.name(), codec, OPTIONS, AccessPath.ONE_SIDED, false));
    }

    @Override
    public byte[] serve(ByteBuffer operations, boolean mayWrite) {
        byte type = operations.get();
        Preconditions.checkArgument(mayWrite && (type == QueueCalls.PUT || type == QueueCalls.TAKE), "no update of type %s", type);
        Preconditions.checkArgument(!handle.engine().shape().isAcknowledged(), "the queue's delivery is acknowledged");
        return type == QueueCalls.PUT ? put(operations) : take();
    }

    private byte[] put(ByteBuffer operation) {
        int count = operation.get();
        Preconditions.checkArgument(count >= 1 && count <= QueueSlot.RUN_MAX
                && operation.remaining() <= StructureCalls.ENTRY_BYTES_MAX + count * Integer.BYTES, "too much for a call");
        List<byte[]> elements = new ArrayList<>(count);
        while (elements.size() < count) {
            elements.add(StructureCalls.getBytes(operation));
        }
        AtomicInteger published = new AtomicInteger();
        try {
            handle.once(queue -> queue.put(elements, published));
        } catch (RuntimeException e) {
            if (published.get() == 0 || (e instanceof LeaseException typed && typed.effect() == LeaseException.Effect.UNKNOWN)) {
                throw e;
            }
        }
        ByteBuffer results = ByteBuffer.allocate(1 + QueueCalls.PLACE_BYTES).put(published.byteValue());
        return QueueCalls.putPlace(results, handle.engine().tailPlace()).array();
    }

    private byte[] take() {
        List<Taken<byte[]>> harvest = new ArrayList<>(1);
        boolean isLast = false;
        try {
            isLast = handle.once(queue -> queue.take(1, harvest));
        } catch (RuntimeException e) {
            if (harvest.isEmpty()) {
                throw e;
            }
        }
        byte[] element = harvest.isEmpty() ? null : harvest.getFirst().value();
        ByteBuffer results = ByteBuffer.allocate(1 + QueueCalls.PLACE_BYTES + (element == null ? 0 : StructureCalls.sizeOf(element)));
        if (element == null) {
            results.put(harvest.isEmpty() ? QueueCalls.EMPTY : QueueCalls.DAMAGED);
        } else {
            results.put(isLast ? QueueCalls.TAKEN_LAST : QueueCalls.TAKEN);
        }
        QueueCalls.putPlace(results, handle.engine().headPlace());
        if (element != null) {
            StructureCalls.putBytes(results, element);
        }
        return results.array();
    }

    @Override
    public void close() {
        handle.close();
    }
}
