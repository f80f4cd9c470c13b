package io.leasehold.lease;

import java.util.concurrent.atomic.AtomicBoolean;

/// Keeps a cluster's session connected to one node past the [idle timeout][Cluster#setIdleTimeout]. Thread-safe.
public final class SessionHold implements AutoCloseable {
    private final SessionCore core;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    SessionHold(SessionCore core) {
        this.core = core;
    }

    /// The session that is held. It may have ended, but not as idle.
    SessionCore core() {
        return core;
    }

    /// Lets the connection go idle again. Closing twice is harmless.
    @Override
    public void close() {
        if (isClosed.compareAndSet(false, true)) {
            core.state().holdings().leave();
        }
    }
}
