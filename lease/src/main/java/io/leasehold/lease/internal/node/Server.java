package io.leasehold.lease.internal.node;

import com.google.common.base.Throwables;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.node.fabric.FabricPart;
import io.leasehold.lease.internal.node.grant.LeaseShard;
import io.leasehold.lease.internal.node.memory.EndedLease;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// One server thread of a node: it grants and ends the leases of its sessions, under a lock that only the control thread competes for.
///
/// On a software device, the thread that has read a request also serves it if the lock is free. The server's own thread serves the other
/// requests, and ends leases at their deadlines. A lone server has no thread of its own, and the control thread stands in.
final class Server implements LeaseShard.Owner, ControlLoop.Turns {
    /// It is fair, so that neither a busy server nor a busy control thread keeps the other from its deadlines.
    private final ReentrantLock lock = new ReentrantLock(true);
    private final LongSupplier clock;
    /// A policy that is not concurrent leaves all requests to the control thread.
    private final boolean readsRequests;
    private final ControlLoop control;
    private final Runnable settleEnds;
    private final @Nullable ControlLoop own;
    /// When the server's thread looks for deadlines next.
    private volatile long looksNanos = Long.MAX_VALUE;

    // The lock guards the rest.
    final LeaseShard partition;
    final ControlQueue queue;
    final List<EndedLease> ended = new ArrayList<>();
    private boolean isHeldByControl;
    private boolean isStopped;

    /// @param settleEnds has the control thread, which is the caller, take the [#ended] leases
    Server(NodeOptions options, FabricPart device, int threads, AtomicInteger nodeLeases, LeaseRules rules, ControlLoop control,
            Runnable settleEnds) {
        clock = options.clock();
        readsRequests = options.policy().isConcurrent();
        this.control = control;
        this.settleEnds = settleEnds;
        partition = new LeaseShard(options, device, threads, nodeLeases, this);
        queue = new ControlQueue(device.controlCompletions(), new LeaseDesk(rules, options.maxTerm().toNanos()), clock);
        own = threads == 1 ? null : new ControlLoop("leasehold-node-" + options.node() + "-server-" + device.thread(), clock, this);
    }

    void start(boolean isSoftware) {
        partition.device.controlCompletions().onCompletion(!readsRequests ? control::wake : isSoftware ? this::serveHere : this::wake);
        if (own != null) {
            own.start();
        }
    }

    @Override
    public void wake() {
        (own == null ? control : own).wake();
    }

    @Override
    public void ended(EndedLease lease) {
        ended.add(lease);
        if (isHeldByControl) {
            settleEnds.run();
        }
    }

    /// Takes a turn on a thread of the device, which also serves data and so must not wait for the lock.
    void serveHere() {
        if (lock.isHeldByCurrentThread() || lock.hasQueuedThreads() || !lock.tryLock()) {
            wake();
            return;
        }
        boolean wakes = false;
        try {
            wakes = serve(false);
            wakes |= advanceLook();
        } catch (RuntimeException | Error e) {
            fail(e);
        } finally {
            lock.unlock();
        }
        if (wakes) {
            wake();
        }
    }

    /// Returns whether there may be more.
    private boolean serve(boolean expires) {
        if (isStopped) {
            looksNanos = Long.MAX_VALUE;
            return false;
        }
        long nowNanos = clock.getAsLong();
        if (readsRequests) {
            queue.poll(nowNanos, null);
        }
        if (expires) {
            expire(nowNanos);
        }
        partition.commit.run();
        queue.flush();
        if (queue.needsControlThread() || !ended.isEmpty()) {
            control.wake();
            return false;
        }
        return readsRequests && queue.isBehind();
    }

    /// Moves the thread's next wake-up forward to an earlier deadline, and returns whether there was one.
    private boolean advanceLook() {
        long nextNanos = partition.nextNanos();
        boolean isEarlier = nextNanos < looksNanos && !isStopped;
        if (isEarlier) {
            looksNanos = nextNanos;
        }
        return isEarlier;
    }

    /// Queues what is due. A future wake-up stays even if its lease has gone, since each grant would otherwise have to wake the thread.
    void expire(long nowNanos) {
        partition.expire(nowNanos);
        if (looksNanos <= nowNanos) {
            looksNanos = Long.MAX_VALUE;
        }
    }

    /// What is half done cannot be relied on, so the node ends.
    private void fail(Throwable cause) {
        isStopped = true;
        control.tell(() -> Throwables.throwIfUnchecked(cause));
    }

    // ---- the control thread

    void exclude() {
        lock.lock();
        isHeldByControl = true;
    }

    void admit() {
        boolean wakes = advanceLook();
        isHeldByControl = false;
        lock.unlock();
        if (wakes && own != null) {
            own.wake();
        }
    }

    /// Only the control thread serves its sessions from now on. The caller holds the lock.
    void stop() {
        isStopped = true;
        if (own != null) {
            own.stopSoon();
        }
    }

    boolean awaitStop(long timeoutMillis) {
        return own == null || own.stop(timeoutMillis);
    }

    // ---- its own thread

    @Override
    public void enter() {
        lock.lock();
    }

    @Override
    public void leave() {
        lock.unlock();
    }

    @Override
    public boolean turn() {
        try {
            boolean more = serve(true);
            advanceLook();
            return more;
        } catch (RuntimeException | Error e) {
            fail(e);
            return false;
        }
    }

    @Override
    public long nextNanos() {
        return looksNanos;
    }

    @Override
    public void end(@Nullable Throwable failure) {
        // The control thread ends the sessions.
    }
}
