package io.leasehold.lease;

import com.google.common.base.Throwables;
import io.leasehold.lease.internal.client.control.SessionState.End;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;

/// What a program sees as one session at one node: a series of sessions in one epoch, of which all but the last ended as idle. Thread-safe.
///
/// An idle session has left nothing at the node, so the next request connects another in its place. If that finds the node unreachable or
/// restarted, the series ends for good, just as a session that had stayed connected would have.
final class ResumableSession {
    private final Succession succession;
    private final SessionActivity activity = new SessionActivity();
    /// Held while a session is connected or closed.
    private final ReentrantLock lock = new ReentrantLock();
    private volatile SessionCore current;

    ResumableSession(Succession succession, Function<ResumableSession, SessionCore> connectFirst) {
        this.succession = succession;
        current = connectFirst.apply(this);
    }

    Succession succession() {
        return succession;
    }

    /// All sessions of the series count together.
    SessionActivity activity() {
        return activity;
    }

    /// The last session, which may be idle: for what does not ask the node.
    SessionCore current() {
        return current;
    }

    boolean isOpen() {
        return current.state().isOpenOrIdle();
    }

    boolean isIdle() {
        return current.state().isIdle();
    }

    /// Holds a session that is not idle, and connects one if need be.
    ///
    /// @throws CapacityException if the node has no room for another session now; a later call tries again
    SessionHold hold() {
        while (true) {
            SessionCore core = current;
            if (core.state().holdings().enter()) {
                return new SessionHold(core);
            }
            resume(core);
        }
    }

    /// Starts an operation under a hold that lasts until it has completed. If the node refuses a new session, the future fails.
    <T> CompletableFuture<T> holding(Function<SessionCore, CompletableFuture<T>> start) {
        SessionHold hold;
        try {
            hold = hold();
        } catch (LeaseException e) {
            return CompletableFuture.failedFuture(e);
        }
        try {
            CompletableFuture<T> operation = start.apply(hold.core());
            CompletableFuture<T> _ = operation.whenComplete((_, _) -> hold.close());
            return operation;
        } catch (RuntimeException e) {
            hold.close();
            throw e;
        }
    }

    /// A session that is not idle, and stays so for an idle timeout.
    SessionCore resumed() {
        try (SessionHold hold = hold()) {
            return hold.core();
        }
    }

    /// A session that never goes idle: for a caller that gives it state of which the client keeps no account.
    SessionCore kept() {
        try (SessionHold hold = hold()) {
            hold.core().state().holdings().keep();
            return hold.core();
        }
    }

    private void resume(SessionCore idle) {
        lock.lock();
        try {
            if (idle.equals(current) && idle.state().isIdle()) {
                idle.close();
                replace(idle);
            }
        } finally {
            lock.unlock();
        }
    }

    private void replace(SessionCore idle) {
        try {
            SessionCore next = connectApart();
            if (next.epoch() == idle.epoch()) {
                next.continueFrom(idle);
                current = next;
            } else {
                next.close();
                idle.state().endIdle(End.UNREACHABLE, "the node was restarted: what the session had there is gone", null);
            }
        } catch (NodeUnavailableException e) {
            idle.state().endIdle(End.UNREACHABLE, "it was idle, and could not connect again: " + e.getMessage(), e);
        }
    }

    /// An interrupt of the caller would close the sockets that it connects, and so end the series.
    private SessionCore connectApart() {
        try {
            return CompletableFuture.supplyAsync(() -> succession.resume(this), Thread.ofVirtual().name("leasehold-resume")::start).join();
        } catch (CompletionException e) {
            Throwables.throwIfUnchecked(Objects.requireNonNull(e.getCause()));
            throw e;
        }
    }

    /// Ends the session if it is idle, and closes it in the background. It does not wait.
    void releaseIfIdle() {
        SessionCore core = current;
        if (core.state().isOpen() && core.state().holdings().endIfIdle(core::hasLeasesOrBatches)) {
            Thread.ofVirtual().name("leasehold-idle").start(() -> {
                lock.lock();
                try {
                    core.close();
                } finally {
                    lock.unlock();
                }
            });
        }
    }

    void close() {
        lock.lock();
        try {
            current.close();
            current.state().endIdle(End.CLOSED, "closed by its owner", null);
        } finally {
            lock.unlock();
        }
    }
}
