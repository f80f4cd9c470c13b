package io.leasehold.structures.internal.provider;

import com.google.common.base.Preconditions;
import com.google.common.primitives.Longs;
import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.Session;
import io.leasehold.lease.call.Call;
import io.leasehold.lease.call.Delegation;
import io.leasehold.structures.internal.handle.Service;
import io.leasehold.structures.internal.handle.StructureCalls;
import io.leasehold.structures.internal.map.MapService;
import io.leasehold.structures.internal.queue.QueueService;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The services of one client, and the delegate session that they share while there are any. Thread-safe.
final class ServedClient {
    private static final int SERVICES_MAX = 64;
    /// While the lanes of all clients keep more than this, the node declines updates.
    private static final long KEPT_BYTES_MAX = Math.min(64 << 20, Runtime.getRuntime().maxMemory() / 8);

    private final Delegation delegation;
    private final AtomicLong keptBytes;
    private final CallRunner runner;
    private final Map<Long, Opened> services = new ConcurrentHashMap<>();
    /// Guards opening and closing.
    private final ReentrantLock lock = new ReentrantLock();
    private @Nullable Session delegate;
    private long lastNumber;

    /// A service, with the session and the heap that it is bound to.
    private record Opened(Service service, Session session, long allocation, Lanes lanes) {
    }

    ServedClient(Delegation delegation, AtomicLong keptBytes, LongSupplier clock) {
        runner = new CallRunner(clock);
        this.delegation = delegation;
        this.keptBytes = keptBytes;
    }

    CompletableFuture<byte[]> serve(Call call) {
        ByteBuffer request = ByteBuffer.wrap(call.request()).position(1);
        byte type = request.get();
        if (type == StructureCalls.OPEN) {
            return runner.start(() -> open(call, request));
        }
        long number = request.getLong();
        Opened opened = services.get(number);
        if (opened == null || opened.allocation != call.allocation()) {
            return CallRunner.status(StructureCalls.NO_HANDLE);
        }
        if (type == StructureCalls.CLOSE) {
            return runner.start(() -> close(number));
        }
        if (!opened.session.isOpen()) {
            return CallRunner.status(StructureCalls.NO_HANDLE);
        }
        if (type == StructureCalls.QUERY) {
            return runner.run(() -> opened.service.serve(request, false));
        }
        return opened.lanes.once(Byte.toUnsignedInt(request.get()), request.getLong(),
                () -> keptBytes.get() > KEPT_BYTES_MAX ? CallRunner.status(StructureCalls.DECLINED)
                        : runner.run(() -> opened.service.serve(request, true)));
    }

    private byte[] open(Call call, ByteBuffer description) {
        lock.lock();
        try {
            if (delegate != null && !delegate.isOpen()) {
                close();
            }
            Preconditions.checkState(services.size() < SERVICES_MAX, "the client has %s services", SERVICES_MAX);
            Session session = delegate != null ? delegate : Session.connect(delegation);
            delegate = session;
            RemoteHeap heap = session.openHeap(call.target().name());
            // The target has had its name all the time if it still exists.
            Preconditions.checkState(call.readWord(heap.root().offset()).isPresent(), "the target is not the heap of its name");
            Service service = switch (description.get()) {
                case StructureCalls.MAP -> new MapService(session, heap, description);
                case StructureCalls.QUEUE -> new QueueService(session, heap, description);
                default -> throw new IllegalArgumentException("the description is of no kind of structure");
            };
            services.put(++lastNumber, new Opened(service, session, call.allocation(), new Lanes(keptBytes)));
            return Longs.toByteArray(lastNumber);
        } finally {
            closeUnusedDelegate();
            lock.unlock();
        }
    }

    private byte[] close(long number) {
        lock.lock();
        try {
            Opened opened = services.remove(number);
            if (opened != null) {
                opened.lanes.close();
                opened.service.close();
            }
            return new byte[0];
        } finally {
            closeUnusedDelegate();
            lock.unlock();
        }
    }

    private void closeUnusedDelegate() {
        if (delegate != null && services.isEmpty()) {
            delegate.close();
            delegate = null;
        }
    }

    /// Closes all services, since their delegate has ended.
    void close() {
        lock.lock();
        try {
            if (delegate != null) {
                // Otherwise each service would try to give back what it holds.
                delegate.close();
            }
            List.copyOf(services.keySet()).forEach(this::close);
        } finally {
            lock.unlock();
        }
    }
}
