package io.leasehold.lease;

import io.leasehold.lease.internal.client.session.ResumableSession;
import io.leasehold.lease.internal.client.session.SessionCore;
import io.leasehold.rdma.internal.shared.InternalApi;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/// Keeps a cluster's session connected to one node past the [idle timeout][Cluster#setIdleTimeout]. Thread-safe.
/// @hidden
@InternalApi
@SuppressWarnings("InvalidBlockTag") // Error Prone does not know this standard tag.
public final class SessionHold implements AutoCloseable {
    private final ResumableSession.Hold hold;
    private final AtomicBoolean isClosed = new AtomicBoolean();
    private volatile @Nullable Runnable weakRelease;

    SessionHold(ResumableSession.Hold hold) {
        this.hold = hold;
    }

    /// The session that is held. It may have ended, but not as idle.
    SessionCore core() {
        return hold.core();
    }

    /// Has the hold end also when the garbage collector finds it unused, and returns it. Its creator calls this once, before it shares it.
    public SessionHold whileReachable() {
        weakRelease = hold.core().resumable().closeAfter(this, hold);
        return this;
    }

    /// Lets the connection go idle again. Closing twice is harmless.
    @Override
    public void close() {
        if (isClosed.compareAndSet(false, true)) {
            Objects.requireNonNullElse(weakRelease, (Runnable) hold::close).run();
        }
    }
}
