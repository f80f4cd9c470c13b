package io.leasehold.structures;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.Session;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Keeps a client connected to one node, and reports each change to a listener, until the session is closed.
final class ConnectionWatch {
    private static final System.Logger LOG = System.getLogger(ConnectionWatch.class.getName());
    private static final Duration RETRY = Duration.ofMillis(500);

    private final Session session;
    private final int node;
    private final ConnectionListener listener;
    private final BooleanSupplier isClosed;
    private @Nullable ConnectionState state;

    ConnectionWatch(Session session, int node, ConnectionListener listener, BooleanSupplier isClosed) {
        this.session = session;
        this.node = node;
        this.listener = listener;
        this.isClosed = isClosed;
    }

    void start() {
        Thread.ofVirtual().name("leasehold-connection-" + node).start(() -> {
            try {
                watch();
            } catch (IllegalStateException e) {
                LOG.log(System.Logger.Level.DEBUG, "the session is closed", e);
            }
        });
    }

    private void watch() {
        long epoch = 0;
        while (!isClosed.getAsBoolean()) {
            try {
                Session open = session.on(node).successor(RETRY);
                report(epoch == 0 || epoch == open.epoch() ? ConnectionState.CONNECTED : ConnectionState.NODE_RESTARTED);
                epoch = open.epoch();
                open.whenEnded().join();
            } catch (LeaseException e) {
                LOG.log(System.Logger.Level.TRACE, "the node is not back yet", e);
                // Until the first session with a cluster's node exists, nothing else paces the attempts.
                LockSupport.parkNanos(epoch == 0 ? RETRY.toNanos() : 0);
            }
            report(ConnectionState.DISCONNECTED);
        }
    }

    private void report(ConnectionState next) {
        if (next != state && !isClosed.getAsBoolean()) {
            state = next;
            try {
                listener.onChange(node, next);
            } catch (RuntimeException e) {
                LOG.log(System.Logger.Level.WARNING, "a connection listener threw", e);
            }
        }
    }
}
