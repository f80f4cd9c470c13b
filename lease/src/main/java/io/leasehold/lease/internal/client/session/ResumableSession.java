package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.internal.client.control.SessionActivity;
import java.lang.ref.Reference;
import java.lang.ref.ReferenceQueue;
import java.lang.ref.WeakReference;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// What a program sees as one session at one node: a series of sessions in one epoch, of which all but the last ended as idle. Thread-safe.
public final class ResumableSession {
    private final SessionLife life;
    private final SessionActivity activity = new SessionActivity();
    /// The holds that end with their owners. A cleaner's thread would keep them, and the library's classes, after the session is closed.
    private final Map<Reference<?>, Hold> owned = new ConcurrentHashMap<>();
    private final ReferenceQueue<Object> dropped = new ReferenceQueue<>();
    /// Only [SessionLife] changes it.
    volatile SessionCore current;

    /// Keeps a session from going idle until it is closed, once. The session may have ended, but not as idle.
    public record Hold(SessionCore core) implements AutoCloseable {
        @Override
        public void close() {
            core.state().holdings().leave();
        }
    }

    ResumableSession(SessionLife life, Function<ResumableSession, SessionCore> connectFirst) {
        this.life = life;
        current = connectFirst.apply(this);
    }

    SessionLife life() {
        return life;
    }

    /// All sessions of the series count together.
    SessionActivity activity() {
        return activity;
    }

    /// The last session, which may be idle: for what does not ask the node.
    public SessionCore current() {
        return current;
    }

    public boolean isOpen() {
        return current.state().isOpenOrIdle();
    }

    /// Holds a session that is not idle, and connects one if need be.
    ///
    /// @throws CapacityException if the node has no room for another session now; a later call tries again
    public Hold hold() {
        while (true) {
            SessionCore core = current;
            if (core.state().holdings().enter()) {
                return new Hold(core);
            }
            life.resume(core);
        }
    }

    /// As [#hold], but it returns `null` instead of connecting.
    public @Nullable Hold tryHold() {
        SessionCore core = current;
        return core.state().holdings().enter() ? new Hold(core) : null;
    }

    /// Takes charge of a hold, and closes it when `owner` has been garbage collected or the result is run, whichever comes first.
    public Runnable closeAfter(Object owner, Hold hold) {
        closeDropped();
        Reference<Object> reference = new WeakReference<>(owner, dropped);
        owned.put(reference, hold);
        return () -> closeOwned(reference);
    }

    /// Closes the holds whose owners are gone.
    void closeDropped() {
        for (Reference<?> reference = dropped.poll(); reference != null; reference = dropped.poll()) {
            closeOwned(reference);
        }
    }

    private void closeOwned(Reference<?> reference) {
        Hold hold = owned.remove(reference);
        if (hold != null) {
            hold.close();
        }
    }

    /// A session that is not idle, and stays so for an idle timeout.
    SessionCore resumed() {
        try (Hold hold = hold()) {
            return hold.core();
        }
    }

    /// A session that never goes idle: for a caller that gives it state of which the client keeps no account.
    public SessionCore kept() {
        try (Hold hold = hold()) {
            hold.core().state().holdings().keep();
            return hold.core();
        }
    }
}
