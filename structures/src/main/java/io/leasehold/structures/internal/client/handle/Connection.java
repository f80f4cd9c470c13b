package io.leasehold.structures.internal.client.handle;

import com.google.common.base.Preconditions;
import io.leasehold.lease.Cluster;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.Session;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.ConnectionListener;
import io.leasehold.structures.ConnectionState;
import io.leasehold.structures.internal.retry.Retry;
import io.leasehold.structures.internal.retry.RetryDeadline;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A client's own session, which it connects when it first needs it. With a listener, it stays connected to each node. Thread-safe.
public final class Connection implements Supplier<Session> {
    private static final System.Logger LOG = System.getLogger(Connection.class.getName());
    private static final Duration WATCH_RETRY = Duration.ofMillis(500);

    private final Supplier<Session> connect;
    private final Retry retry;
    private final @Nullable Cluster cluster;
    private final @Nullable ConnectionListener listener;
    private final Set<Integer> watched = ConcurrentHashMap.newKeySet();
    private final Map<Integer, ConnectionState> states = new ConcurrentHashMap<>();
    private final ReentrantLock connecting = new ReentrantLock();
    private volatile @Nullable Session session;
    private volatile boolean isClosed;

    public Connection(Supplier<Session> connect, Retry retry, @Nullable Cluster cluster, @Nullable ConnectionListener listener) {
        this.connect = connect;
        this.retry = retry;
        this.cluster = cluster;
        this.listener = listener;
    }

    /// The session, unless it has yet to be connected.
    public @Nullable Session peek() {
        return session;
    }

    @Override
    public Session get() {
        Session known = session;
        if (known != null) {
            return known;
        }
        // The first attempt counts too, since a silent node makes it take the whole timeout.
        RetryDeadline deadline = retry.start();
        connecting.lock();
        try {
            if (session == null && deadline.isOver()) {
                throw NodeUnavailableException.of("the attempts of other threads have failed", null);
            }
            return attempt();
        } catch (NodeUnavailableException e) {
            return Retry.after(e, deadline, (failure, _) -> Retry.isOutage(failure) && !Thread.currentThread().isInterrupted(),
                    this::attempt);
        } finally {
            connecting.unlock();
        }
    }

    private Session attempt() {
        Preconditions.checkState(!isClosed, "the client is closed");
        Session open = Objects.requireNonNullElseGet(session, connect);
        if (session == null && listener != null) {
            Runnable watchNew = () -> open.nodes().stream().filter(watched::add)
                    .forEach(node -> Threads.listener("leasehold-connection-" + node).start(() -> watch(open, node)));
            if (cluster != null) {
                cluster.onChange(watchNew);
            }
            watchNew.run();
        }
        session = open;
        if (isClosed) {
            open.close();
        }
        return open;
    }

    private void watch(Session all, int node) {
        long epoch = 0;
        while (!isClosed) {
            try {
                Session open = all.on(node).successor(WATCH_RETRY);
                report(node, epoch == 0 || epoch == open.epoch() ? ConnectionState.CONNECTED : ConnectionState.NODE_RESTARTED);
                epoch = open.epoch();
                open.whenEnded().join();
            } catch (LeaseException e) {
                LOG.log(System.Logger.Level.TRACE, "the node is not back yet", e);
                // Until the first session with a cluster's node exists, nothing else paces the attempts.
                retry.pacing().pause(epoch == 0 ? WATCH_RETRY.toNanos() : 0);
            } catch (IllegalStateException _) {
                // The program has closed the session.
                return;
            }
            report(node, ConnectionState.DISCONNECTED);
        }
    }

    private void report(int node, ConnectionState next) {
        if (states.put(node, next) != next && !isClosed && listener != null) {
            try {
                listener.onChange(node, next);
            } catch (RuntimeException e) {
                LOG.log(System.Logger.Level.WARNING, "a connection listener threw", e);
            }
        }
    }

    public void close() {
        isClosed = true;
        Optional.ofNullable(session).ifPresent(Session::close);
    }
}
