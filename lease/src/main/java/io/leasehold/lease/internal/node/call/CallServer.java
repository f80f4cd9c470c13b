package io.leasehold.lease.internal.node.call;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.internal.call.CallConnection;
import io.leasehold.lease.internal.call.Wakeup;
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
import java.util.concurrent.locks.ReentrantLock;

/// Serves one call connection on a virtual thread. Each session has its own, so sessions run in parallel, and a slow or faulty one
/// delays only itself. Thread-safe.
///
/// Over TCP and shared memory the connection has a thread of its own that reads it. That thread serves what it has read if the virtual
/// thread is idle, because waking another thread takes as long as the whole call.
final class CallServer implements Executor {
    private static final System.Logger LOG = System.getLogger(CallServer.class.getName());

    private final CallConnection connection;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Wakeup wakeup = new Wakeup();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final AtomicBoolean isStopped = new AtomicBoolean();
    /// Its holder is the *connection's thread* for the dispatcher.
    private final ReentrantLock turn = new ReentrantLock();
    private volatile boolean hasFailed;

    CallServer(CallConnection connection) {
        this.connection = connection;
    }

    boolean serves(CallConnection other) {
        return connection.equals(other);
    }

    /// Starts the thread, which owns the connection from now on, and runs `onEnd` after it has closed it.
    void start(CallDispatcher dispatcher, Runnable onEnd) {
        Threads.virtual("leasehold-node-calls").start(() -> {
            try (connection) {
                serve(dispatcher);
            } catch (RuntimeException e) {
                LOG.log(Level.WARNING, "the node could not close a call connection", e);
            } finally {
                onEnd.run();
                ended.countDown();
            }
        });
    }

    private void serve(CallDispatcher dispatcher) {
        try {
            connection.onCompletion(() -> onCompletion(dispatcher));
            while (isRunning()) {
                turn.lock();
                advanceAndUnlock(dispatcher);
                if (isRunning()) {
                    wakeup.await();
                }
            }
        } finally {
            turn.lock();
            try {
                hasFailed = true;
                dispatcher.close();
            } finally {
                turn.unlock();
            }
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
            wakeup.signal();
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
                wakeup.signal();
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

    /// Runs `task` on the thread, unless that stops first.
    @Override
    public void execute(Runnable task) {
        if (!isStopped.get()) {
            tasks.add(task);
            if (!turn.isHeldByCurrentThread()) {
                wakeup.signal();
            }
        }
    }

    /// Makes the thread cancel all calls and close the connection. It does not wait.
    ///
    /// @return whether this was the first request to stop
    boolean stop() {
        boolean isFirst = !isStopped.getAndSet(true);
        wakeup.signal();
        return isFirst;
    }

    /// Waits until the connection is closed.
    void awaitEnd() {
        Uninterruptibles.awaitUninterruptibly(ended);
    }
}
