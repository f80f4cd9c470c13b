package io.leasehold.spring;

import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// An HTTP request that is being served. The sessions that it has taken are not idle until it ends. Thread-safe.
final class ServedRequest {
    private static final ScopedValue<ServedRequest> TAKING = ScopedValue.newInstance();

    private final Set<SharedSession> sessions = new HashSet<>();
    private BooleanSupplier isStreaming = () -> false;
    private boolean hasEnded;

    /// The request for which this thread is [taking][#take] a session, if any.
    static @Nullable ServedRequest taking() {
        return TAKING.isBound() ? TAKING.get() : null;
    }

    /// Runs a step in which Spring Session loads or creates this request's own session. Other loads, as by an administrator, are no access.
    <T extends @Nullable Object> T take(Supplier<T> step) {
        return ScopedValue.where(TAKING, this).<T, RuntimeException>call(step::get);
    }

    synchronized void hold(SharedSession session) {
        if (!hasEnded && sessions.add(session)) {
            session.enter(this);
        }
    }

    /// A stream may stay open while its user is away, so it must not keep a session alive.
    ///
    /// @param isCommitted whether the response has begun. It is not asked after the end, when the server may have reused the response.
    synchronized void endOnce(BooleanSupplier isCommitted) {
        isStreaming = isCommitted;
    }

    synchronized void endIfStreaming() {
        if (!hasEnded && isStreaming.getAsBoolean()) {
            end();
        }
    }

    synchronized void end() {
        hasEnded = true;
        sessions.forEach(SharedSession::leave);
        sessions.clear();
    }
}
