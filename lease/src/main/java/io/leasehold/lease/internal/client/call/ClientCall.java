package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.internal.client.control.CallbackQueue;
import io.leasehold.lease.internal.client.control.SessionState;
import io.leasehold.lease.internal.protocol.CallFrame.Request;
import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.lease.internal.time.SystemClock;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// One call at the client. Its response, its timeout and its cancellation race to end it, and the first one wins. Thread-safe.
final class ClientCall {
    /// One atomic step leaves QUEUED, so a call that was reported as not sent is never sent afterwards.
    private enum Phase { QUEUED, SENT, ENDED }

    private final Request request;
    private final byte[] payload;
    private final SessionState state;
    /// `null` if a thread waits for the call, so that nothing else depends on its future.
    private final @Nullable CallbackQueue callbacks;
    private final long startNanos = SystemClock.NANOS.getAsLong();
    private final AtomicReference<Phase> phase = new AtomicReference<>(Phase.QUEUED);
    private final CompletableFuture<byte[]> future = new CompletableFuture<>();

    ClientCall(Request request, byte[] payload, SessionState state, @Nullable CallbackQueue callbacks) {
        this.request = request;
        this.payload = payload;
        this.state = state;
        this.callbacks = callbacks;
    }

    Request request() {
        return request;
    }

    byte[] payload() {
        return payload;
    }

    CompletableFuture<byte[]> future() {
        return future;
    }

    String operation() {
        return "call of '" + request.provider() + "'";
    }

    /// Returns false if the call has ended and must not be sent.
    boolean markSent() {
        return phase.compareAndSet(Phase.QUEUED, Phase.SENT);
    }

    /// Ends the call because its owner has completed the future. Returns whether the node has to be told.
    boolean abandon() {
        return phase.getAndSet(Phase.ENDED) == Phase.SENT;
    }

    void succeed(byte[] response) {
        if (phase.getAndSet(Phase.ENDED) != Phase.ENDED) {
            complete(() -> future.complete(response));
        }
    }

    void refuse(Failed failure) {
        if (phase.getAndSet(Phase.ENDED) != Phase.ENDED) {
            RuntimeException refusal = state.exception(operation(), failure, elapsedNanos());
            complete(() -> future.completeExceptionally(refusal));
        }
    }

    /// Ends the call without a response from the node. Returns whether it was in flight.
    boolean lose(String why, @Nullable Throwable cause) {
        return lose(NodeUnavailableException.of(prefix() + why + "; it changed nothing: try again", cause), why, cause);
    }

    /// As [#lose(String, Throwable)], with the failure to report if the call cannot have changed anything.
    boolean lose(LeaseException withoutEffect, String why, @Nullable Throwable cause) {
        Phase before = phase.getAndSet(Phase.ENDED);
        if (before != Phase.ENDED) {
            LeaseException failure = before == Phase.SENT && request.isUpdate()
                    ? OutcomeUnknownException.of(prefix() + why + "; it may have taken effect or yet do so: check before retrying", cause)
                    : withoutEffect;
            complete(() -> future.completeExceptionally(failure));
        }
        return before == Phase.SENT;
    }

    private String prefix() {
        return state.node() + ": " + operation() + " failed after " + elapsedNanos() / 1_000_000 + " ms: ";
    }

    private long elapsedNanos() {
        return SystemClock.NANOS.getAsLong() - startNanos;
    }

    /// The caller's dependent actions must run neither on the connection's thread nor on the timer's.
    private void complete(Runnable completion) {
        if (callbacks == null) {
            completion.run();
        } else {
            callbacks.add(completion);
            callbacks.runApart();
        }
    }
}
