package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.call.Caller;
import io.leasehold.lease.internal.call.CallConnection;
import io.leasehold.lease.internal.call.Wakeup;
import io.leasehold.lease.internal.client.control.CallbackQueue;
import io.leasehold.lease.internal.client.control.SessionState;
import io.leasehold.lease.internal.client.control.SessionTimer;
import io.leasehold.lease.internal.protocol.CallCodec;
import io.leasehold.lease.internal.protocol.CallFrame.Request;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.RdmaException;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The calls of a session to its node. Thread-safe.
///
/// Callers only queue their calls. The first one starts a virtual thread, which connects and then owns the connection. It sends whatever
/// has queued up with one doorbell, and sleeps when there is nothing to do. It ends with the connection, and the next call starts another.
public final class CallChannel {
    private static final System.Logger LOG = System.getLogger(CallChannel.class.getName());

    private final Supplier<CallConnection> connector;
    private final SessionState state;
    private final CallbackQueue callbacks;
    private final AtomicLong ids = new AtomicLong();
    private final Semaphore slots = new Semaphore(Caller.CALLS_MAX);
    private final Queue<ClientCall> queued = new ConcurrentLinkedQueue<>();
    private final Queue<Long> withdrawn = new ConcurrentLinkedQueue<>();
    private final Wakeup wakeup = new Wakeup();
    private final AtomicBoolean running = new AtomicBoolean();

    /// Creates a channel that is not connected.
    ///
    /// @param connector connects within a bounded time, or throws
    public CallChannel(Supplier<CallConnection> connector, SessionState state, CallbackQueue callbacks) {
        this.connector = connector;
        this.state = state;
        this.callbacks = callbacks;
    }

    /// The caller whose target is the heap or named memory with the id `allocation`.
    public Caller callerOf(long allocation) {
        return new Caller() {
            @Override
            public CompletableFuture<byte[]> query(String provider, byte[] request, Duration timeout) {
                return start(new Request(ids.incrementAndGet(), provider, allocation, false, request.length), request, timeout);
            }

            @Override
            public CompletableFuture<byte[]> update(String provider, byte[] request, Duration timeout) {
                return start(new Request(ids.incrementAndGet(), provider, allocation, true, request.length), request, timeout);
            }
        };
    }

    // The action that is attached to the future cannot fail, so nothing reads the stage that it returns.
    @SuppressWarnings("FutureReturnValueIgnored")
    private CompletableFuture<byte[]> start(Request request, byte[] payload, Duration timeout) {
        CallCodec.checkProviderName(request.provider());
        if (payload.length > Caller.PAYLOAD_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "a request of " + payload.length + " bytes exceeds the limit of " + Caller.PAYLOAD_BYTES_MAX + " bytes");
        }
        long timeoutNanos = SystemClock.nanosOf(timeout);
        ClientCall call = new ClientCall(request, payload, state, callbacks);
        if (!slots.tryAcquire()) {
            return CompletableFuture.failedFuture(CapacityException.of(state.node() + ": " + call.operation() + " was not sent, because the"
                    + " session has reached its limit of " + Caller.CALLS_MAX + " calls in flight; try again when some have ended"));
        }
        Future<?> timer = SessionTimer.after(timeoutNanos, () -> {
            if (call.lose("its timeout passed", null)) {
                withdraw(call);
            }
        });
        call.future().whenComplete((_, _) -> {
            timer.cancel(false);
            if (call.abandon()) {
                withdraw(call);
            }
        });
        queued.add(call);
        if (running.compareAndSet(false, true)) {
            Thread.ofVirtual().name("leasehold-calls").start(this::run);
        } else {
            wakeup.signal();
        }
        return call.future();
    }

    private void withdraw(ClientCall call) {
        withdrawn.add(call.request().call());
        wakeup.signal();
    }

    /// Fails all calls and disconnects, without waiting. The session's state must say that it has ended.
    public void close() {
        wakeup.signal();
    }

    /// Whether the channel may still use the session's device.
    public boolean isBusy() {
        return running.get();
    }

    private void run() {
        do {
            try {
                connectAndServe();
            } finally {
                running.set(false);
            }
        } while (!queued.isEmpty() && running.compareAndSet(false, true));
    }

    private void connectAndServe() {
        CallConnection connection;
        try {
            state.requireOpen("call");
            connection = connector.get();
        } catch (RuntimeException | Error e) {
            // A caller that retries at once adds to the queue, and its call deserves an attempt of its own.
            for (int left = queued.size(); left > 0; left--) {
                ClientCall call = queued.remove();
                slots.release();
                fail(call, "the session could not connect", e);
            }
            return;
        }
        CallsInFlight inFlight = new CallsInFlight(slots::release);
        try {
            serve(connection, inFlight);
            inFlight.endAll(call -> fail(call, "the session ended", null));
        } catch (MalformedMessageException | RuntimeException | Error e) {
            LOG.log(e instanceof RdmaException ? Level.DEBUG : Level.WARNING, () -> state.node() + ": the call connection broke", e);
            inFlight.endAll(call -> fail(call, "the connection broke", e));
        }
        try {
            connection.close();
        } catch (RuntimeException e) {
            LOG.log(Level.WARNING, state.node() + ": the session could not close its call connection", e);
        }
    }

    private void serve(CallConnection connection, CallsInFlight inFlight) throws MalformedMessageException {
        connection.signal(wakeup);
        while (state.isOpen()) {
            // Receiving comes first, so that new calls are not lost with a connection that is already known to be broken.
            connection.receive(inFlight::receive);
            for (Long id = withdrawn.poll(); id != null; id = withdrawn.poll()) {
                inFlight.withdraw(id);
            }
            for (ClientCall call = queued.poll(); call != null; call = queued.poll()) {
                inFlight.add(call);
            }
            connection.send(inFlight.outbox());
            wakeup.await();
        }
    }

    private void fail(ClientCall call, String why, @Nullable Throwable cause) {
        if (state.isOpen()) {
            call.lose(cause == null ? why : why + " (" + cause.getMessage() + ")", cause);
            return;
        }
        // A closed session throws IllegalStateException, but another thread may close it while this call is waiting.
        RuntimeException end = state.exception(call.operation());
        call.lose(end instanceof LeaseException typed ? typed : LeaseExpiredException.of(String.valueOf(end.getMessage()), end),
                "the session ended", end);
    }
}
