package io.leasehold.replication;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.Tls;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Supplier;

/// The sessions that a durable node has as a client of itself. Thread-safe.
final class OwnSessions implements AutoCloseable {
    /// They take a minute if each times out.
    private static final int ATTEMPTS_MAX = 12;

    private final EndpointAddress node;
    private final SessionOptions options;
    private final Tls tls;
    private final Queue<Session> opened = new ConcurrentLinkedQueue<>();
    private volatile boolean isClosed;

    OwnSessions(EndpointAddress node, DeviceOptions device, Tls tls) {
        this.node = node;
        this.tls = tls;
        options = SessionOptions.defaults().withDevice(device.withAddress(device.host(), 0)).withSpareQueuePairs(1);
    }

    /// The session closes with the others, even if they have closed already.
    Session connect(String principal) {
        Session session = insist(() -> Session.connect(node, options.withPrincipal(principal), tls));
        opened.add(session);
        if (isClosed) {
            session.close();
        }
        return session;
    }

    /// A session at any address, which the caller closes.
    Session connectAsMember(String address) {
        return Session.connect(address, options.withPrincipal(AccessPolicy.NODE_PRINCIPAL), tls);
    }

    /// The node is in this process, so a timeout only says that the machine is busy. To give up would add a restart to its load.
    <T> T insist(Supplier<T> repeatable) {
        for (int attempt = 1; ; attempt++) {
            try {
                return repeatable.get();
            } catch (NodeUnavailableException | OutcomeUnknownException e) {
                if (attempt == ATTEMPTS_MAX || isClosed) {
                    throw e;
                }
            }
        }
    }

    @Override
    public void close() {
        isClosed = true;
        opened.forEach(Session::close);
    }
}
