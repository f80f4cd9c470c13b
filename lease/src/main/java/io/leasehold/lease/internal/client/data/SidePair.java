package io.leasehold.lease.internal.client.data;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.internal.client.control.CallbackQueue;
import io.leasehold.lease.internal.client.control.Connector;
import io.leasehold.lease.internal.client.control.ControlChannel;
import io.leasehold.lease.internal.client.control.SessionState;
import io.leasehold.lease.internal.protocol.ControlMessage.DropSide;
import io.leasehold.lease.internal.protocol.ControlMessage.OpenSide;
import io.leasehold.lease.internal.protocol.ControlMessage.SideKey;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.internal.shared.Threads;
import java.lang.System.Logger.Level;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Keeps one index of the [SidePairs] connected for as long as chains want it. Thread-safe.
final class SidePair {
    private static final System.Logger LOG = System.getLogger(SidePair.class.getName());
    /// A pair is closed after so many ticks without enough use, and the client waits as long when the node has refused one.
    private static final int QUIET_TICKS = 20;
    /// Divisors of the request timeout, which give the limits for a fence and for silence. The main pair's recovery does likewise.
    private static final int FENCE_SHARE = 2;
    private static final int SILENCE_SHARE = 4;

    private final int index;
    private final Parts parts;
    private final int usesMin;
    /// Set from the start of a connection until its queue pair is closed.
    private final AtomicBoolean isTaken = new AtomicBoolean();
    private final AtomicBoolean isAsking = new AtomicBoolean();
    private final AtomicInteger jobs = new AtomicInteger();
    private volatile @Nullable Queues queues;
    private volatile @Nullable Line line;
    private volatile boolean isClosed;
    /// The chains that have wanted a pair since the last tick; negative while none may be connected. Threads may lose each other's updates.
    private int demand;
    private int serial;
    // Only the timer uses these.
    private long seenDoorbells;
    private int quietTicks;

    /// What a side queue pair needs of its session.
    ///
    /// @param timeoutNanos how long an operation may take
    record Parts(ChainPath main, Connector connector, ControlChannel control, SessionState state, CallbackQueue callbacks,
            LongSupplier clock, long timeoutNanos, IntSupplier onTheWay) {
    }

    /// What outlasts a connection.
    private record Queues(CompletionQueue completions, ChainPath path, ChainWaiter waiter) {
    }

    /// One connection.
    ///
    /// @param fenced whether the node has confirmed that nothing which was posted to it takes effect any more
    record Line(ChainPath path, ChainWaiter waiter, DataPair pair, CompletableFuture<Boolean> fenced) {
    }

    /// @param usesMin so many uses in a tick are worth a connection
    SidePair(int index, Parts parts, int usesMin) {
        this.index = index;
        this.parts = parts;
        this.usesMin = usesMin;
    }

    @Nullable Line line() {
        return line;
    }

    /// Counts a chain that has found no connection, and connects in the background when there have been enough.
    void noteDemand() {
        if (demand >= 0 && !isTaken.get() && ++demand >= usesMin && isTaken.compareAndSet(false, true)) {
            start(this::connect);
        }
    }

    private void start(Runnable job) {
        jobs.incrementAndGet();
        Threads.upkeep("leasehold-side-pair").start(() -> {
            try {
                job.run();
            } finally {
                jobs.decrementAndGet();
            }
        });
    }

    private long deadline() {
        return parts.clock.getAsLong() + parts.timeoutNanos / FENCE_SHARE;
    }

    private void connect() {
        Line fresh;
        try {
            parts.state.requireOpen("connecting");
            Queues own = queues();
            fresh = new Line(own.path, own.waiter, new DataPair(parts.connector.connectSide(index, own.completions, deadline()), index,
                    SideBindings.generation(index, ++serial), parts.connector.sendDepth()), new CompletableFuture<>());
        } catch (RuntimeException e) {
            LOG.log(Level.DEBUG, parts.state.node() + ": side queue pair " + index + " was not connected", e);
            demand = -QUIET_TICKS;
            isTaken.set(false);
            return;
        }
        fresh.path.onDrained(_ -> start(() -> drop(fresh)));
        fresh.path.open(fresh.pair);
        line = fresh;
        if (isClosed) {
            close();
        }
    }

    private Queues queues() {
        Queues own = queues;
        if (own == null) {
            CompletionQueue completions = parts.connector.moreCompletions();
            ChainPath path = parts.main.beside(completions);
            own = new Queues(completions, path, new ChainWaiter(path, parts.callbacks, parts.timeoutNanos, parts.onTheWay));
            queues = own;
        }
        return own;
    }

    private void drop(Line broken) {
        try {
            parts.control.call("dropping a side queue pair", new DropSide(index), deadline());
            broken.fenced.complete(true);
        } catch (RuntimeException e) {
            LOG.log(Level.DEBUG, parts.state.node() + ": the node did not drop side queue pair " + index, e);
            broken.fenced.complete(false);
        }
        broken.pair.queuePair.close();
        line = null;
        demand = 0;
        isTaken.set(false);
    }

    /// Waits until the node has dropped a broken pair, and returns whether it has. It keeps the interrupt status.
    boolean awaitFence(Line broken) {
        try {
            return Uninterruptibles.getUninterruptibly(broken.fenced, parts.timeoutNanos / FENCE_SHARE, TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException _) {
            return false;
        }
    }

    /// Asks the node for a key in the background, one at a time. After a refusal it asks again only in the next tick.
    void askForKey(Line on, SideBindings lease) {
        if (!isAsking.get() && isAsking.compareAndSet(false, true)) {
            parts.control.send("opening a lease on a side queue pair", new OpenSide(index, lease.lease), deadline(), (_, reply) -> {
                if (reply instanceof SideKey(int key)) {
                    lease.bind(on.pair.generation, key);
                    isAsking.set(false);
                }
            });
        }
    }

    void tick() {
        isAsking.set(false);
        demand = Math.min(0, demand + 1);
        Line now = line;
        if (now == null) {
            return;
        }
        now.path.catchUp();
        now.path.inspect(now.pair, parts.timeoutNanos / SILENCE_SHARE);
        long doorbells = now.path.doorbells();
        quietTicks = doorbells - seenDoorbells >= usesMin ? 0 : quietTicks + 1;
        seenDoorbells = doorbells;
        if (quietTicks == QUIET_TICKS) {
            quietTicks = 0;
            now.path.breakPair(now.pair);
        }
    }

    int onTheWay() {
        Line now = line;
        return now == null ? 0 : now.pair.onTheWay();
    }

    long doorbells() {
        Queues own = queues;
        return own == null ? 0 : own.path.doorbells();
    }

    /// Breaks the queue pair, which ends all operations in flight on it.
    void abort() {
        Line now = line;
        if (now != null && now.path.breakPair(now.pair)) {
            now.pair.flush();
        }
    }

    void close() {
        isClosed = true;
        Line now = line;
        if (now != null) {
            now.pair.queuePair.close();
            now.path.breakPair(now.pair);
            now.path.silence(now.pair);
        }
    }

    /// Whether it may still use the session's device.
    boolean isBusy() {
        return jobs.get() > 0 || isTaken.get();
    }
}
