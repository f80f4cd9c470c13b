package io.leasehold.lease.internal.client.call;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.call.Caller;
import io.leasehold.lease.internal.call.CallConnection;
import io.leasehold.lease.internal.client.control.CallbackQueue;
import io.leasehold.lease.internal.client.control.SessionState;
import io.leasehold.lease.internal.client.control.SessionTimer;
import io.leasehold.lease.internal.client.control.WaitPolicy;
import io.leasehold.lease.internal.protocol.CallCodec;
import io.leasehold.lease.internal.protocol.CallFrame.Request;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.lease.internal.time.SystemClock;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.internal.shared.Threads;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The calls of a session to its node. Thread-safe.
///
/// The first call has a worker connect, and another one closes the connection when it has ended; the next call connects again.
/// In between, callers and the completion handler take turns to *advance* the connection. A thread that finds another one at it only
/// queues its call, and that one sends all that have queued up with one doorbell.
public final class CallChannel {
    private static final System.Logger LOG = System.getLogger(CallChannel.class.getName());
    private static final Threads.Starter WORKER = Threads.upkeep("leasehold-calls");

    private final Supplier<CallConnection> connector;
    private final SessionState state;
    private final CallbackQueue callbacks;
    private final AtomicLong ids = new AtomicLong();
    private final Semaphore slots = new Semaphore(Caller.CALLS_MAX);
    private final Queue<ClientCall> queued = new ConcurrentLinkedQueue<>();
    private final Queue<Long> withdrawn = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean running = new AtomicBoolean();
    private final WaitPolicy policy = new WaitPolicy();
    /// How often the connection is to be advanced. The thread that raises it from 0 does that.
    private final AtomicInteger turns = new AtomicInteger();
    private final NoInline.Step<Line, RuntimeException> exchange = this::exchange;
    private volatile @Nullable Line line;

    /// A connection with its calls.
    private final class Line {
        final CallConnection connection;
        final CallsInFlight inFlight = new CallsInFlight(slots::release);
        final CallConnection.Receiver receiver = inFlight::receive;
        @Nullable Throwable failure;

        Line(CallConnection connection) {
            this.connection = connection;
        }
    }

    /// Creates a channel that is not connected.
    ///
    /// @param connector connects within a bounded time, or throws
    public CallChannel(Supplier<CallConnection> connector, SessionState state, CallbackQueue callbacks) {
        this.connector = connector;
        this.state = state;
        this.callbacks = callbacks;
    }

    /// Calls a provider on the heap or named memory with the id `allocation`, as `ResidentCaller` says.
    byte[] callAndWait(long allocation, String provider, byte[] payload, boolean isUpdate, Duration timeout, Supplier<Duration> extension) {
        long timeoutNanos = SystemClock.nanosOf(timeout);
        ClientCall call = admit(new Request(ids.incrementAndGet(), provider, allocation, isUpdate, payload.length), payload, null);
        enqueue(call);
        return await(call, timeoutNanos, extension);
    }

    /// How many calls the session has started.
    public long started() {
        return ids.get();
    }

    private ClientCall admit(Request request, byte[] payload, @Nullable CallbackQueue completing) {
        CallCodec.checkProviderName(request.provider());
        if (payload.length > Caller.PAYLOAD_BYTES_MAX) {
            throw new IllegalArgumentException(
                    "a request of " + payload.length + " bytes exceeds the limit of " + Caller.PAYLOAD_BYTES_MAX + " bytes");
        }
        ClientCall call = new ClientCall(request, payload, state, completing);
        if (!slots.tryAcquire()) {
            throw CapacityException.of(state.node() + ": " + call.operation() + " was not sent, because the session has reached its limit"
                    + " of " + Caller.CALLS_MAX + " calls in flight; try again when some have ended");
        }
        return call;
    }

    // The action that is attached to the future cannot fail, so nothing reads the stage that it returns.
    @SuppressWarnings("FutureReturnValueIgnored")
    CompletableFuture<byte[]> start(long allocation, String provider, byte[] payload, boolean isUpdate, Duration timeout) {
        Request request = new Request(ids.incrementAndGet(), provider, allocation, isUpdate, payload.length);
        long timeoutNanos = SystemClock.nanosOf(timeout);
        ClientCall call;
        try {
            call = admit(request, payload, callbacks);
        } catch (CapacityException e) {
            return CompletableFuture.failedFuture(e);
        }
        Future<?> timer = SessionTimer.after(timeoutNanos, () -> timeOut(call));
        call.future().whenComplete((_, _) -> {
            timer.cancel(false);
            if (call.abandon()) {
                withdraw(call);
            }
        });
        enqueue(call);
        return call.future();
    }

    private void enqueue(ClientCall call) {
        queued.add(call);
        if (!running.get() && running.compareAndSet(false, true)) {
            WORKER.start(this::connect);
        } else {
            advance();
        }
    }

    // The future of a call holds nothing but the exception that its caller is to get.
    @SuppressWarnings("UnusedException")
    private byte[] await(ClientCall call, long timeoutNanos, Supplier<Duration> extension) {
        if (!policy.await(call, this::poll, Caller.CALLS_MAX - slots.availablePermits())) {
            Line now = line;
            if (now != null) {
                now.connection.stopPolling();
            }
        }
        try {
            for (long waitNanos = timeoutNanos; waitNanos > 0; waitNanos = SystemClock.nanosOf(extension.get())) {
                try {
                    return Uninterruptibles.getUninterruptibly(call.future(), waitNanos, TimeUnit.NANOSECONDS);
                } catch (TimeoutException _) {
                    // The caller may have more time.
                }
            }
            timeOut(call);
            return Uninterruptibles.getUninterruptibly(call.future());
        } catch (ExecutionException e) {
            throw (RuntimeException) Objects.requireNonNull(e.getCause());
        }
    }

    private boolean poll(ClientCall call) {
        if (!call.future().isDone() && turns.compareAndSet(0, 1)) {
            takeTurns();
        }
        return call.future().isDone();
    }

    private void timeOut(ClientCall call) {
        if (call.lose("its timeout passed", null)) {
            withdraw(call);
        }
    }

    private void withdraw(ClientCall call) {
        withdrawn.add(call.request().call());
        advance();
    }

    /// Fails all calls and disconnects, without waiting. The session's state must say that it has ended.
    public void close() {
        advance();
    }

    /// Whether the channel may still use the session's device.
    public boolean isBusy() {
        return running.get();
    }

    private void startOver() {
        running.set(false);
        if (!queued.isEmpty() && running.compareAndSet(false, true)) {
            WORKER.start(this::connect);
        }
    }

    private void connect() {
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
            startOver();
            return;
        }
        connection.onCompletion(this::advance);
        line = new Line(connection);
        advance();
    }

    private void disconnect(Line own) {
        Throwable failure = own.failure;
        if (failure != null) {
            LOG.log(failure instanceof RdmaException ? Level.DEBUG : Level.WARNING, state.node() + ": the call connection broke", failure);
        }
        try {
            own.inFlight.endAll(call -> fail(call, failure == null ? "the session ended" : "the connection broke", failure));
            own.connection.close();
        } catch (RuntimeException e) {
            LOG.log(Level.WARNING, state.node() + ": the session could not close its call connection", e);
        } finally {
            startOver();
        }
    }

    private void advance() {
        if (turns.getAndIncrement() == 0) {
            takeTurns();
        }
    }

    private void takeTurns() {
        int seen;
        do {
            seen = turns.get();
            Line now = line;
            if (now != null && !NoInline.test(exchange, now)) {
                line = null;
                WORKER.start(() -> disconnect(now));
            }
        } while (!turns.compareAndSet(seen, 0));
    }

    /// Returns false if the connection has ended.
    private boolean exchange(Line now) {
        if (!state.isOpen()) {
            return false;
        }
        try {
            // Receiving comes first, so that new calls are not lost with a connection that is already known to be broken.
            now.connection.receive(now.receiver);
            for (Long id = withdrawn.poll(); id != null; id = withdrawn.poll()) {
                now.inFlight.withdraw(id);
            }
            for (ClientCall call = queued.poll(); call != null; call = queued.poll()) {
                now.inFlight.add(call);
            }
            now.connection.send(now.inFlight.outbox());
            return true;
        } catch (MalformedMessageException | RuntimeException | Error e) {
            now.failure = e;
            return false;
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
