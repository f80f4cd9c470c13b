package io.leasehold.lease.internal.node.call;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.internal.call.CallConnection;
import io.leasehold.lease.internal.call.Wakeup;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.rdma.RdmaException;
import java.lang.System.Logger.Level;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/// The virtual thread that serves one call connection. Each session has its own, so sessions run in parallel, and a slow or faulty one
/// delays only itself. Thread-safe.
final class CallServer implements Executor {
    private static final System.Logger LOG = System.getLogger(CallServer.class.getName());

    private final CallConnection connection;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Wakeup wakeup = new Wakeup();
    private final CountDownLatch ended = new CountDownLatch(1);
    private final AtomicBoolean isStopped = new AtomicBoolean();

    CallServer(CallConnection connection) {
        this.connection = connection;
    }

    boolean serves(CallConnection other) {
        return connection.equals(other);
    }

    /// Starts the thread, which owns the connection from now on, and runs `onEnd` after it has closed it.
    void start(CallDispatcher dispatcher, Runnable onEnd) {
        Thread.ofVirtual().name("leasehold-node-calls").start(() -> {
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
            connection.onCompletion(wakeup::signal);
            while (!isStopped.get()) {
                connection.receive(dispatcher::receive);
                for (Runnable task = tasks.poll(); task != null && !isStopped.get(); task = tasks.poll()) {
                    task.run();
                }
                connection.send(dispatcher.outbox());
                wakeup.await();
            }
        } catch (RdmaException e) {
            LOG.log(Level.DEBUG, "a call connection broke: {0}", e.getMessage());
        } catch (MalformedMessageException e) {
            LOG.log(Level.WARNING, "a client violated the call protocol, so the node closes its call connection: {0}", e.getMessage());
        } catch (RuntimeException | Error e) {
            LOG.log(Level.ERROR, "the node failed to serve a call connection, and closes it", e);
        } finally {
            dispatcher.close();
        }
    }

    /// Runs `task` on the thread, unless that stops first.
    @Override
    public void execute(Runnable task) {
        if (!isStopped.get()) {
            tasks.add(task);
            wakeup.signal();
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
