package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.internal.client.control.Connector;
import io.leasehold.lease.internal.client.control.ControlChannel;
import io.leasehold.lease.internal.client.control.SessionActivity;
import io.leasehold.lease.internal.client.control.SessionState;
import io.leasehold.lease.internal.client.control.SessionTimer;
import io.leasehold.lease.internal.client.data.ChainPath;
import io.leasehold.lease.internal.client.data.DataPair;
import io.leasehold.lease.internal.client.data.SparePairs;
import io.leasehold.lease.internal.client.data.WorkChain;
import io.leasehold.lease.internal.protocol.ControlMessage.Activate;
import io.leasehold.lease.internal.protocol.ControlMessage.Keys;
import io.leasehold.lease.internal.protocol.ControlMessage.LeaseKey;
import io.leasehold.lease.internal.protocol.ControlMessage.MoreKeys;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.ControlMessage.Request;
import io.leasehold.lease.internal.settings.LeaseEvents;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.internal.shared.MountedLock;
import io.leasehold.rdma.internal.shared.Threads;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/// Replaces the active data queue pair when it breaks.
///
/// When nothing is on the way on it any more: a spare is activated, the node re-binds the session's windows to it and tells their
/// new keys, what the broken pair flushed is posted again in its old order, and the broken pair is connected anew in the background
/// to be a spare. One thread recovers at a time; it exists while there is something to recover.
public final class Recovery {
    /// Of the time that a request may take: recovery goes on trying so long, and callers are still told in time that it failed.
    private static final int BUDGET_SHARE = 2;
    /// Of the same time: how long the completions of a broken pair may take before the pair is closed without them.
    private static final int SILENCE_SHARE = 4;
    /// Of the same time: what a late start leaves, so that the request which waits for it learns why it has failed.
    private static final int REPORT_SHARE = 10;
    /// How long what a recovery leaves behind is left alone: to close the broken pair and to connect another takes the processor for longer
    /// than the operations that have waited, and for these there is a pair.
    private static final long RESPITE_NANOS = 1_000_000;
    /// So many doorbells between two inspections make a session busy.
    private static final int BUSY_DOORBELLS = 64;
    private static final System.Logger LOG = System.getLogger(Recovery.class.getName());

    private final Owner session;
    private final Connector connector;
    private final ControlChannel control;
    private final ChainPath path;
    private final SessionState state;
    private final SparePairs spares;
    private final long timeoutNanos;

    private final ReentrantLock lock = new MountedLock();
    // Guarded by the lock.
    private final Deque<DataPair> broken = new ArrayDeque<>();
    private boolean running;
    /// Broken pairs that are being closed, or are to be.
    private final AtomicInteger closing = new AtomicInteger();
    private volatile @Nullable DataPair current;
    private volatile boolean closed;

    // Touched by the recovering thread alone.
    private int generation;
    // Touched by the timer alone.
    private long inspectedDoorbells;
    private boolean keepsSpares;

    /// What a recovery needs of its session.
    interface Owner {
        int node();

        SessionActivity activity();

        /// Takes the keys of an activation.
        void install(int generation, int wordKey, List<LeaseKey> keys);

        void end(SessionState.End why, String detail, @Nullable Throwable cause);
    }

    /// @param pairs how many data queue pairs there are, the active one included
    Recovery(Owner session, Connector connector, ControlChannel control, ChainPath path, SessionState state, int pairs,
            long timeoutNanos) {
        this.session = session;
        this.connector = connector;
        this.control = control;
        this.path = path;
        this.state = state;
        this.timeoutNanos = timeoutNanos;
        spares = new SparePairs(connector, state, pairs, timeoutNanos / BUDGET_SHARE);
        path.onDrained(this::recover);
    }

    /// Connects and activates the first pair. [#inspect()] has the spares connected.
    void start(long deadlineNanos) {
        spares.connectFirst(deadlineNanos);
        activate(deadlineNanos);
    }

    /// As [#start], for a session that is in use. It goes on trying as a recovery does, but a failure leaves the session open.
    void startLate() {
        activateWithin(timeoutNanos - timeoutNanos / REPORT_SHARE);
    }

    /// Recovers from the breakdown of a pair that nothing is on the way on any more; does not wait for it.
    private void recover(DataPair pair) {
        lock.lock();
        try {
            broken.add(pair);
            if (running) {
                return;
            }
            running = true;
        } finally {
            lock.unlock();
        }
        Threads.upkeep("leasehold-recovery").start(this::recoverAll);
    }

    private void recoverAll() {
        for (DataPair pair = nextBroken(); pair != null; pair = nextBroken()) {
            LeaseEvents.@Nullable Recover event = LeaseEvents.recovery();
            List<WorkChain> replays = new ArrayList<>(pair.flushed);
            replays.sort(Comparator.comparingLong(chain -> chain.flushOrder));
            path.replay(replays);
            spares.release();
            LOG.log(System.Logger.Level.DEBUG, "{0}: data queue pair {1} broke in generation {2}; {3} batches are to be posted again",
                    state.node(), pair.index, pair.generation, replays.size());
            try {
                if (state.isOpen()) {
                    activateWithin(timeoutNanos / BUDGET_SHARE);
                }
            } catch (RuntimeException e) {
                session.end(SessionState.End.UNREACHABLE, "no data queue pair could be activated: " + e.getMessage(), e);
            }
            session.activity().recoveries.increment();
            session.activity().replays.add(replays.size());
            LeaseEvents.recovered(event, session.node(), generation, replays.size(), state.isOpen());
            if (!state.isOpen()) {
                path.close();
            }
            closeLater(pair);
        }
    }

    private void closeLater(DataPair pair) {
        closing.incrementAndGet();
        SessionTimer.after(RESPITE_NANOS, () -> closeAndReconnect(pair));
    }

    /// Closes a pair that nothing is on the way on, and that nobody posts to any more, and has another connected; waits for neither. To
    /// close one takes as long as its threads and its peer need to end, and the next pair may break meanwhile.
    private void closeAndReconnect(DataPair pair) {
        Threads.upkeep("leasehold-recovery-close").start(() -> {
            try {
                pair.queuePair.close();
            } finally {
                closing.decrementAndGet();
            }
        });
        spares.connectMissing();
    }

    private @Nullable DataPair nextBroken() {
        lock.lock();
        try {
            DataPair pair = broken.poll();
            running = pair != null;
            return pair;
        } finally {
            lock.unlock();
        }
    }

    private void activateWithin(long nanos) {
        long deadline = SystemClock.NANOS.getAsLong() + nanos;
        boolean active = false;
        while (!active && state.isOpen()) {
            active = tryActivate(deadline);
        }
    }

    private boolean tryActivate(long deadlineNanos) {
        try {
            activate(deadlineNanos);
            return true;
        } catch (NodeUnavailableException | AccessDeniedException | IllegalArgumentException e) {
            if (!state.isOpen() || SystemClock.NANOS.getAsLong() - deadlineNanos >= 0) {
                throw e;
            }
            LOG.log(System.Logger.Level.DEBUG, state.node() + ": a data queue pair was not activated; another is tried", e);
            return false;
        }
    }

    private void activate(long deadlineNanos) {
        SparePairs.Taken spare = spares.take(deadlineNanos);
        generation++;
        try {
            List<LeaseKey> keys = new ArrayList<>();
            Keys first = keys(new Activate(spare.index(), generation), deadlineNanos);
            keys.addAll(first.keys());
            while (keys.size() < first.total()) {
                keys.addAll(keys(new MoreKeys(generation, keys.size()), deadlineNanos).keys());
            }
            session.install(generation, first.wordKey(), keys);
        } catch (RuntimeException e) {
            spare.queuePair().close();
            spares.release();
            throw e;
        }
        DataPair pair = new DataPair(spare.queuePair(), spare.index(), generation, connector.sendDepth());
        current = pair;
        path.open(pair);
        if (closed) {
            // Whoever closed may have looked for the pair before it was there.
            closeCurrent();
        }
    }

    private Keys keys(Request request, long deadlineNanos) {
        Reply reply = control.call("recovery", request, deadlineNanos);
        if (reply instanceof Keys keys && keys.generation() == generation && (keys.total() == 0 || !keys.keys().isEmpty())) {
            return keys;
        }
        throw NodeUnavailableException.of(state.node() + ": answered an activation with " + reply, null);
    }

    /// Finds what broke while nobody used it, and what broke and does not tell how its requests ended.
    void inspect() {
        DataPair pair = current;
        if (pair == null) {
            return;
        }
        if (wantsSpares(pair)) {
            spares.connectMissing();
        }
        path.inspect(pair, timeoutNanos / SILENCE_SHARE);
    }

    /// Over TCP an idle spare costs the node buffers and pings, so a session has none until it is busy or has had to recover.
    private boolean wantsSpares(DataPair pair) {
        long doorbells = path.doorbells();
        keepsSpares |= !connector.isOverTcp() || doorbells - inspectedDoorbells >= BUSY_DOORBELLS || pair.generation > 1;
        inspectedDoorbells = doorbells;
        return keepsSpares;
    }

    /// Breaks the active pair, so that all that is on the way ends.
    void abort() {
        spares.wake();
        DataPair pair = current;
        if (pair != null && path.breakPair(pair)) {
            pair.flush();
        }
    }

    /// Closes all queue pairs; what was on the way and did not end is ended.
    void close() {
        closed = true;
        spares.close();
        closeCurrent();
    }

    private void closeCurrent() {
        DataPair pair = current;
        if (pair != null) {
            pair.queuePair.close();
            path.breakPair(pair);
            path.silence(pair);
        }
    }

    /// Whether a background thread is at work, which holds queue pairs or chains.
    public boolean isBusy() {
        lock.lock();
        try {
            return running || closing.get() > 0 || spares.isBusy();
        } finally {
            lock.unlock();
        }
    }
}
