package io.leasehold.lease;

import io.leasehold.lease.internal.client.control.Fence;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.EndpointAddress;
import io.leasehold.rdma.RdmaDevice;
import java.util.UUID;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The sessions that follow one another at one node: the one that the program connected, and its successors. Thread-safe.
///
/// A successor is connected only on demand, by one background thread that retries with jittered backoff. No caller sees it before
/// the node has ended its predecessor, so a delayed request of that one cannot take effect afterwards.
final class Succession {
    private static final System.Logger LOG = System.getLogger(Succession.class.getName());
    private static final long BACKOFF_MIN_NANOS = 10_000_000;
    private static final long BACKOFF_MAX_NANOS = 1_000_000_000;
    private static final int RESUME_PART = 4;

    private final RdmaDevice device;
    private final Supplier<EndpointAddress> address;
    private final SessionOptions options;
    private final Supplier<UUID> ids;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final boolean mayIdle;
    private final ResumableSession first;
    private final Companions companions;
    // Changed under the lock.
    private volatile ResumableSession latest;
    private boolean isConnecting;
    private boolean isClosed;
    private volatile boolean allowsSuccessors = true;
    private @Nullable RuntimeException lastFailure;

    /// Connects the first session.
    ///
    /// @param address is asked before each attempt, since a node of a cluster may return elsewhere
    /// @param ids unique and hard to guess
    Succession(RdmaDevice device, boolean ownsDevice, Supplier<EndpointAddress> address, SessionOptions options, Supplier<UUID> ids) {
        this(device, ownsDevice, address, options, ids, false);
    }

    /// @param mayIdle whether [#releaseIfIdle()] may end sessions; they must not own the device then
    Succession(RdmaDevice device, boolean ownsDevice, Supplier<EndpointAddress> address, SessionOptions options, Supplier<UUID> ids,
            boolean mayIdle) {
        this.mayIdle = mayIdle;
        this.device = device;
        this.address = address;
        this.options = options;
        this.ids = ids;
        companions = new Companions(device, options, ids);
        first = new ResumableSession(this, session -> connect(session, address.get(), ownsDevice));
        latest = first;
    }

    SessionCore first() {
        return first.current();
    }

    void releaseIfIdle() {
        latest.releaseIfIdle();
    }

    Companions companions() {
        return companions;
    }

    void forbidSuccessors() {
        allowsSuccessors = false;
    }

    /// The latest session. If it has ended, this asks for a successor and does not wait.
    ResumableSession latest() {
        if (!latest.isOpen()) {
            lock.lock();
            try {
                startConnecting();
            } finally {
                lock.unlock();
            }
        }
        return latest;
    }

    /// Returns an open session, and keeps the interrupt status.
    ///
    /// @throws NodeUnavailableException if there is none within `timeoutNanos`
    SessionCore awaitOpen(long timeoutNanos) {
        boolean isInterrupted = false;
        long deadlineNanos = SystemClock.NANOS.getAsLong() + timeoutNanos;
        // An idle session learns only by connecting that it has lost its node.
        latest.resumed();
        lock.lock();
        try {
            while (isClosed || !latest.isOpen()) {
                if (isClosed || !allowsSuccessors) {
                    throw new IllegalStateException("session is closed; it has no successor at " + first().state().node());
                }
                startConnecting();
                if (deadlineNanos - SystemClock.NANOS.getAsLong() <= 0) {
                    RuntimeException cause = lastFailure != null ? lastFailure : latest.current().state().exception("reconnecting");
                    throw new NodeUnavailableException("node " + first().node() + " is not connected, and the client keeps trying: "
                            + cause.getMessage(), cause);
                }
                isInterrupted |= awaitChange(deadlineNanos);
            }
            return latest.current();
        } finally {
            lock.unlock();
            if (isInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// Returns whether the thread was interrupted. The caller holds the lock.
    @SuppressWarnings("WaitNotInLoop") // Each caller has the loop.
    private boolean awaitChange(long deadlineNanos) {
        try {
            changed.awaitNanos(deadlineNanos - SystemClock.NANOS.getAsLong());
            return false;
        } catch (InterruptedException _) {
            return true;
        }
    }

    private void startConnecting() {
        if (allowsSuccessors && !isConnecting && !isClosed && !latest.isOpen()) {
            isConnecting = true;
            ResumableSession ended = latest;
            Thread.ofVirtual().name("leasehold-successor").start(() -> succeed(ended));
        }
    }

    private void succeed(ResumableSession ended) {
        if (!ended.equals(first)) {
            // The first one may own the device, so it stays until the program closes it.
            ended.close();
        }
        for (long backoffNanos = BACKOFF_MIN_NANOS;; backoffNanos = Math.min(BACKOFF_MAX_NANOS, 2 * backoffNanos)) {
            try {
                publish(connectAfter(ended.current()).resumable());
                return;
            } catch (RuntimeException e) {
                // Clients that lost the same node must not return in step.
                if (!backOff(e, backoffNanos / 2 + Math.floorMod(ids.get().getLeastSignificantBits(), backoffNanos / 2))) {
                    return;
                }
            }
        }
    }

    private SessionCore connectAfter(SessionCore ended) {
        SessionCore next = new ResumableSession(this, this::connect).current();
        try {
            if (next.node() != ended.node()) {
                throw new NodeUnavailableException(next.state().node() + " is node " + next.node() + " now, not node " + ended.node());
            }
            if (next.epoch() == ended.epoch() && ended.state().isUnreachable()) {
                Fence.endSession(device, next.state().node(), ended.hello(), options);
            }
            return next;
        } catch (RuntimeException e) {
            next.close();
            throw e;
        }
    }

    /// Connects in place of an idle session. It retries for as long as a connected session would try to mend a broken connection.
    SessionCore resume(ResumableSession session) {
        long deadlineNanos = SystemClock.NANOS.getAsLong() + SystemClock.nanosOf(options.requestTimeout()) / RESUME_PART;
        for (long backoffNanos = BACKOFF_MIN_NANOS;; backoffNanos = Math.min(BACKOFF_MAX_NANOS, 2 * backoffNanos)) {
            try {
                return connect(session);
            } catch (NodeUnavailableException e) {
                long leftNanos = deadlineNanos - SystemClock.NANOS.getAsLong();
                if (leftNanos <= 0 || !pause(Math.min(backoffNanos, leftNanos))) {
                    throw e;
                }
            }
        }
    }

    /// Connects a further session of the series `session`, wherever the node is now.
    private SessionCore connect(ResumableSession session) {
        EndpointAddress node = address.get();
        long startNanos = SystemClock.NANOS.getAsLong();
        try {
            return connect(session, node, false);
        } catch (NodeUnavailableException e) {
            boolean wasSilent = SystemClock.NANOS.getAsLong() - startNanos >= SystemClock.nanosOf(options.connectTimeout());
            if (node.device() == 0 || node.port() == 0 || wasSilent) {
                throw e;
            }
            // A restarted node has another device at the same port.
            return connect(session, new EndpointAddress(node.provider(), node.host(), node.port(), 0), false);
        }
    }

    private SessionCore connect(ResumableSession session, EndpointAddress node, boolean ownsDevice) {
        SessionCore core = SessionCore.connect(session, device, ownsDevice, node, options, ids.get());
        if (mayIdle) {
            core.state().holdings().allowIdleEnd();
        }
        return core;
    }

    private void publish(ResumableSession next) {
        lock.lock();
        try {
            if (!isClosed) {
                LOG.log(System.Logger.Level.INFO, "{0}: reconnected with a new session", next.current().state().node());
                latest = next;
                lastFailure = null;
                isConnecting = false;
                changed.signalAll();
                return;
            }
        } finally {
            lock.unlock();
        }
        next.close();
    }

    /// Returns whether to try again.
    private boolean backOff(RuntimeException failure, long nanos) {
        lock.lock();
        try {
            if (lastFailure == null && !isClosed) {
                LOG.log(System.Logger.Level.WARNING, "cannot reconnect to node {0}, and will keep trying: {1}", first().node(),
                        failure.getMessage());
            }
            lastFailure = failure;
            return pause(nanos);
        } finally {
            lock.unlock();
        }
    }

    /// Returns false as soon as the program closes the session.
    private boolean pause(long nanos) {
        long deadlineNanos = SystemClock.NANOS.getAsLong() + nanos;
        lock.lock();
        try {
            while (!isClosed && deadlineNanos - SystemClock.NANOS.getAsLong() > 0) {
                awaitChange(deadlineNanos);
            }
            return !isClosed;
        } finally {
            lock.unlock();
        }
    }

    /// Closes all sessions, and connects no more.
    void close() {
        lock.lock();
        try {
            isClosed = true;
            changed.signalAll();
        } finally {
            lock.unlock();
        }
        companions.close();
        latest.close();
        first.close();
    }
}
