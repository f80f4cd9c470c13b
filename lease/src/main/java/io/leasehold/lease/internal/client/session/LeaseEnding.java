package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.internal.client.control.SessionState;
import io.leasehold.rdma.internal.shared.Threads;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// Whether and why a lease has ended for its holder, and what is to be done then. It ends once, and the first cause stays.
public final class LeaseEnding {
    /// Why a lease is no more, other than because its holder closed it.
    public enum Loss {
        /// Its deadline has passed.
        EXPIRED,
        /// It could not be extended, or was not among the leases that the node still knew when the session recovered.
        ENDED_BY_NODE,
        /// The session has moved its memory.
        RESIZED,
        /// The session was closed.
        SESSION_CLOSED,
        /// The session ended for another reason.
        SESSION_LOST
    }

    private volatile boolean ended;
    // Guarded by this.
    private boolean closed;
    private @Nullable Loss loss;
    private List<Runnable> actions = List.of();

    boolean hasEnded() {
        return ended;
    }

    /// The holder ends the lease.
    ///
    /// @return whether it had not ended before
    synchronized boolean close() {
        if (ended) {
            return false;
        }
        closed = true;
        ended = true;
        actions = List.of();
        return true;
    }

    /// The lease is lost; has what was asked for done.
    ///
    /// @return whether it had not ended before
    boolean lose(Loss why) {
        List<Runnable> now;
        synchronized (this) {
            if (ended) {
                return false;
            }
            loss = why;
            ended = true;
            now = actions;
            actions = List.of();
        }
        now.forEach(LeaseEnding::run);
        return true;
    }

    /// Has `action` run when the lease is lost; at once if it was, never if it was closed.
    void onLost(Runnable action) {
        synchronized (this) {
            if (!ended) {
                // Few leases have any, and there may be very many leases.
                actions = new ArrayList<>(actions);
                actions.add(action);
                return;
            }
            if (closed) {
                return;
            }
        }
        run(action);
    }

    /// On a thread of its own: users may want to wait for operations, and whoever found the loss is busy letting operations go on.
    private static void run(Runnable action) {
        Threads.callback("leasehold-lease-lost").start(action);
    }

    /// Why `what`, which names the lease, cannot be done any more.
    RuntimeException exception(String what, SessionState session) {
        Loss why;
        boolean byHolder;
        synchronized (this) {
            why = loss;
            byHolder = closed;
        }
        if (why == Loss.SESSION_LOST) {
            return session.exception(what);
        }
        String reason;
        if (byHolder) {
            reason = "was closed";
        } else if (why == null || why == Loss.EXPIRED) {
            reason = "ended at its deadline";
        } else if (why == Loss.RESIZED) {
            reason = "was ended by a resize of its memory";
        } else {
            reason = why == Loss.SESSION_CLOSED ? "ended with its session" : "was ended by the node";
        }
        return LeaseExpiredException.of(what + ": the lease " + reason + "; acquire a new one", null);
    }
}
