package io.leasehold.lease.internal.node.call;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.internal.call.CallConnection;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.internal.shared.Threads;
import java.lang.System.Logger.Level;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;

/// Serves one call connection, on a worker while it has work. Each session has its own, so sessions run in parallel, and a slow or faulty
/// one delays only itself. Thread-safe.
///
/// Over TCP and shared memory the connection has a thread that reads it. That thread serves what it has read if no worker does, because
/// waking another thread takes as long as the whole call.
final class CallServer implements Executor {
    private static final System.Logger LOG = System.getLogger(CallServer.class.getName());
    private static final Threads.Starter WORKER = Threads.upkeep("leasehold-node-calls");

    private final CallConnection connection;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    /// How often a worker was asked for. The thread that raises it from 0 starts one, and [#start] counts as the first.
    private final AtomicInteger signals = new AtomicInteger(1);
    private final CountDownLatch ended = new CountDownLatch(1);
    private final AtomicBoolean isStopped = new AtomicBoolean();
    /// Its holder is the *connection's thread* for the dispatcher.
    private final ReentrantLock turn = new ReentrantLock();
    private volatile boolean hasFailed;
    private volatile Runnable round = () -> { };

    CallServer(CallConnection connection) {
        this.connection = connection;
    }

    boolean serves(CallConnection other) {
        return connection.equals(other);
    }

    /// Owns the connection from now on, and runs `onEnd` after it has closed it.
    void start(CallDispatcher dispatcher, Runnable onEnd) {
        round = () -> serve(dispatcher, onEnd);
        WORKER.start(() -> {
            try {
                connection.onCompletion(() -> onCompletion(dispatcher));
            } catch (RuntimeException e) {
                LOG.log(Level.DEBUG, "a call connection broke before it was served", e);
                hasFailed = true;
            }
            round.run();
        });
    }

    private void signal() {
        if (signals.getAndIncrement() == 0) {
            WORKER.start(round);
        }
    }

    private void serve(CallDispatcher dispatcher, Runnable onEnd) {
        signals.set(1);
        turn.lock();
        advanceAndUnlock(dispatcher);
        if (!isRunning()) {
            // The signals stay above 0, so this is the last worker.
            close(dispatcher, onEnd);
        } else if (!signals.compareAndSet(1, 0)) {
            // A connection that always has work must not keep its worker from the others.
            WORKER.start(round);
        }
    }

    private void close(CallDispatcher dispatcher, Runnable onEnd) {
        try (connection) {
            turn.lock();
            try {
                hasFailed = true;
                dispatcher.close();
            } finally {
                turn.unlock();
            }
        } catch (RuntimeException e) {
            LOG.log(Level.WARNING, "the node could not close a call connection", e);
        } finally {
            onEnd.run();
            ended.countDown();
        }
    }

    private boolean isRunning() {
        return !isStopped.get() && !hasFailed;
    }

    private void onCompletion(CallDispatcher dispatcher) {
        boolean hasReader = connection.queuePair().link().orElse(Link.LOCAL) != Link.LOCAL;
        boolean hasTurn = hasReader && !turn.isHeldByCurrentThread() && turn.tryLock();
        if (hasTurn) {
            advanceAndUnlock(dispatcher);
        }
        if (!hasTurn || hasFailed) {
            signal();
        }
    }

    private void advanceAndUnlock(CallDispatcher dispatcher) {
        try {
            if (isRunning()) {
                hasFailed = !advance(dispatcher);
            }
        } finally {
            turn.unlock();
        }
    }

    /// Returns false if the connection has to be closed.
    private boolean advance(CallDispatcher dispatcher) {
        try {
            connection.receive(dispatcher::receive);
            for (Runnable task = tasks.poll(); task != null && !isStopped.get(); task = tasks.poll()) {
                task.run();
            }
            connection.send(dispatcher.outbox());
            if (!tasks.isEmpty()) {
                signal();
            }
            return true;
        } catch (RdmaException e) {
            LOG.log(Level.DEBUG, "a call connection broke: {0}", e.getMessage());
        } catch (MalformedMessageException e) {
            LOG.log(Level.WARNING, "a client violated the call protocol, so the node closes its call connection: {0}", e.getMessage());
        } catch (RuntimeException | Error e) {
            LOG.log(Level.ERROR, "the node failed to serve a call connection, and closes it", e);
        }
        return false;
    }

    /// Runs `task` in its next turn, unless the server stops first.
    @Override
    public void execute(Runnable task) {
        if (!isStopped.get()) {
            tasks.add(task);
            if (!turn.isHeldByCurrentThread()) {
                signal();
            }
        }
    }

    /// Has a worker cancel all calls and close the connection. It does not wait.
    ///
    /// @return whether this was the first request to stop
    boolean stop() {
        boolean isFirst = !isStopped.getAndSet(true);
        signal();
        return isFirst;
    }

    /// Waits until the connection is closed.
    void awaitEnd() {
        Uninterruptibles.awaitUninterruptibly(ended);
    }
}
