package io.leasehold.lease.internal.client.session;

import com.google.common.base.Preconditions;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.RdmaDevice;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps the sessions that a program's session has at further nodes, one for each address. Thread-safe.
public final class SessionPool {
    private final RdmaDevice device;
    private final SessionOptions options;
    private final Supplier<UUID> ids;
    private final Map<EndpointAddress, Companion> byAddress = new ConcurrentHashMap<>();
    private volatile boolean isClosed;
    private @Nullable Group cluster;

    /// Sessions that end together.
    interface Group {
        void close();
    }

    interface Maker {
        Group make(RdmaDevice device, SessionOptions options, Supplier<UUID> ids);
    }

    private static final class Companion {
        final ReentrantLock lock = new ReentrantLock();
        @Nullable SessionLife sessions;

        void close() {
            lock.lock();
            try {
                if (sessions != null) {
                    sessions.close();
                    sessions = null;
                }
            } finally {
                lock.unlock();
            }
        }
    }

    SessionPool(RdmaDevice device, SessionOptions options, Supplier<UUID> ids) {
        this.device = device;
        this.options = options;
        this.ids = ids;
    }

    /// An open session at `address`. One that has ended is replaced on demand only, since its node may have left for good.
    public SessionCore at(String address) {
        EndpointAddress node = EndpointAddress.parse(address, options.device().provider());
        Companion companion = byAddress.computeIfAbsent(node, _ -> new Companion());
        companion.lock.lock();
        try {
            if (isClosed) {
                throw new IllegalStateException("session is closed; " + address + " was not connected to");
            }
            SessionLife sessions = companion.sessions;
            if (sessions == null || !sessions.first().state().isOpen()) {
                companion.close();
                sessions = new SessionLife(device, false, () -> node, options, ids, SessionLife.Kind.SINGLE);
                companion.sessions = sessions;
            }
            return sessions.first();
        } finally {
            companion.lock.unlock();
        }
    }

    /// The one session with the whole cluster, which the first caller makes.
    synchronized Group cluster(Maker maker) {
        Preconditions.checkState(!isClosed, "session is closed");
        if (cluster == null) {
            cluster = maker.make(device, options, ids);
        }
        return cluster;
    }

    synchronized void close() {
        isClosed = true;
        if (cluster != null) {
            cluster.close();
        }
        byAddress.values().forEach(Companion::close);
    }
}
