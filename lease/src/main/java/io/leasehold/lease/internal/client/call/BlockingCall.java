package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.internal.client.control.SessionState;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// A call for which one thread waits: the one that has created it, or one that has [adopted][#adopt] it.
final class BlockingCall extends ClientCall {

    /// A caller that is AWAY leads, has run out of time, or has yet to come for a call that it has sent ahead.
    private enum Role { WAITING, PROMOTED, AWAY }

    private volatile Thread caller = Thread.currentThread();
    private final AtomicReference<Role> role = new AtomicReference<>(Role.WAITING);
    private final boolean mayLead;
    private final @Nullable AtomicInteger returning;
    private @Nullable ByteBuffer result;
    private @Nullable RuntimeException failure;
    /// A write to this field publishes `result` and `failure`.
    private volatile boolean isDone;

    /// @param returning counts the calls that are done while their callers have yet to run
    BlockingCall(String provider, long allocation, boolean isUpdate, ByteBuffer payload, SessionState state, boolean mayLead,
            @Nullable AtomicInteger returning) {
        super(provider, allocation, isUpdate, payload, state);
        this.mayLead = mayLead;
        this.returning = returning;
    }

    @Override
    void complete(@Nullable ByteBuffer result, @Nullable RuntimeException failure) {
        this.result = result;
        this.failure = failure;
        if (returning != null) {
            returning.incrementAndGet();
        }
        isDone = true;
        wake();
    }

    private void wake() {
        Thread waiter = caller;
        if (!waiter.equals(Thread.currentThread())) {
            LockSupport.unpark(waiter);
        }
    }

    @Override
    void expire() {
        wake();
    }

    @Override
    boolean mayLead() {
        return mayLead;
    }

    @Override
    boolean promote() {
        boolean isPromoted = mayLead && role.compareAndSet(Role.WAITING, Role.PROMOTED);
        if (isPromoted) {
            wake();
        }
        return isPromoted;
    }

    boolean isWaiting() {
        return role.get() == Role.WAITING;
    }

    boolean isPromoted() {
        return role.get() == Role.PROMOTED;
    }

    /// Returns false if the caller has been promoted, and so has to lead first.
    boolean tryLeave() {
        return role.compareAndSet(Role.WAITING, Role.AWAY);
    }

    /// The caller leads or has not queued the call yet, so nobody else changes its role.
    void leave() {
        role.setRelease(Role.AWAY);
    }

    void resume() {
        role.set(Role.WAITING);
    }

    /// Makes this thread the caller of a call whose caller is away.
    void adopt() {
        caller = Thread.currentThread();
        resume();
    }

    boolean hasResult() {
        return isDone && failure == null;
    }

    boolean isDone() {
        return isDone;
    }

    ByteBuffer result() {
        if (failure != null) {
            throw failure;
        }
        return Objects.requireNonNull(result);
    }
}
