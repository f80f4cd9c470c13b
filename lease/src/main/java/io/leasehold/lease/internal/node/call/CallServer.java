package io.leasehold.lease.internal.node.call;

import io.leasehold.lease.internal.call.CallConnection;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.lease.internal.signals.LimitUsage;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.internal.shared.Threads;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

/// Serves one call queue pair, on a worker while it has work. Each session has its own, so sessions run in parallel, and a slow or faulty
/// one delays only itself.
final class CallServer implements ServedConnection {

    private static final System.Logger LOG = System.getLogger(CallServer.class.getName());
    private static final Threads.Starter WORKER = Threads.upkeep("leasehold-node-calls");

    private final CallConnection connection;
    private final CallDispatcher dispatcher;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    /// How often a worker was asked for. The thread that raises it from 0 starts one, and [#start] counts as the first.
    private final AtomicInteger signals = new AtomicInteger(1);
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final AtomicBoolean isStopped = new AtomicBoolean();

    CallServer(CallConnection connection, Function<Executor, CallDispatcher> dispatchers) {
        this.connection = connection;
        dispatcher = dispatchers.apply(this);
    }

    boolean serves(CallConnection other) {
        return connection.equals(other);
    }

    /// Owns the connection from now on.
    void start() {
        tasks.add(() -> connection.onCompletion(this::signal));
        WORKER.start(this::serve);
    }

    private void signal() {
        if (signals.getAndIncrement() == 0) {
            WORKER.start(this::serve);
        }
    }

    private void serve() {
        signals.set(1);
        if (isStopped.get() || !advance()) {
            // The signals stay above 0, so this is the last worker.
            close();
        } else if (!signals.compareAndSet(1, 0)) {
            // A connection that always has work must not keep its worker from the others.
            WORKER.start(this::serve);
        }
    }

    private void close() {
        try (connection) {
            dispatcher.close();
        } catch (RuntimeException e) {
            LOG.log(Level.WARNING, "the node could not close a call connection", e);
        } finally {
            ended.complete(null);
        }
    }

    /// Returns false if the connection has to be closed.
    private boolean advance() {
        try {
            for (Runnable task = tasks.poll(); task != null && !isStopped.get(); task = tasks.poll()) {
                task.run();
            }
            connection.receive(dispatcher::receive);
            connection.send(dispatcher.outbox());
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

    @Override
    public void execute(Runnable task) {
        if (!isStopped.get()) {
            tasks.add(task);
            signal();
        }
    }

    @Override
    public boolean stop() {
        boolean isFirst = !isStopped.getAndSet(true);
        signal();
        return isFirst;
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    @Override
    public List<LimitUsage> limits() {
        return dispatcher.limits();
    }
}
