package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.internal.client.control.SessionState;
import io.leasehold.lease.internal.client.control.WaitPolicy;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.rdma.Yielding;
import io.leasehold.rdma.internal.stream.ByteStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The calls of a session to its node's resident engine, on a stream that has no thread of its own. Thread-safe.
///
/// Callers queue up, and the first one *leads*: it connects, writes the requests of all, reads, and wakes each other caller once. When it
/// has its own response, the next caller leads. On a link with a long round trip each caller writes its own request, since waiting for the
/// leader would cost it another one.
final class CallStream {
    /// A link is *far* if no round trip on it has been shorter than this.
    private static final long FAR_NANOS = 150_000;
    /// After a longer pause the leader checks the connection before it sends. An update to a node that is known to have gone thus fails
    /// without effect.
    private static final long PAUSE_NANOS = 200_000;
    /// Over shared memory a response comes sooner than a platform thread parks and wakes, so a caller that does not lead yields first.
    private static final int YIELDS_MAX = 16;

    private final Supplier<ByteStream> connector;
    private final SessionState state;
    private final LongSupplier clock;
    private final long silenceNanos;
    private final Yielding yielding = new Yielding();
    private final WaitPolicy policy = new WaitPolicy();
    private final Predicate<StreamLine> poll = this::poll;
    /// Its holder may send on the line, or close it.
    private final ReentrantLock sending = new ReentrantLock();
    private volatile @Nullable StreamLine line;
    private volatile boolean isFar;
    // The monitor guards these.
    private final ArrayDeque<Call> unsent = new ArrayDeque<>();
    private final ArrayDeque<Call> sent = new ArrayDeque<>();
    private boolean hasLeader;
    private long started;
    /// A hint for the leader.
    private int inFlight;
    // Only the leader uses these.
    private final List<Call> ending = new ArrayList<>();
    private @Nullable IOException pollFailure;
    private long heardNanos;
    private long roundTripNanosMin = Long.MAX_VALUE;

    private final class Call {
        final Thread caller = Thread.currentThread();
        final long allocation;
        final byte[] request;
        boolean wasSent;
        byte @Nullable [] response;
        @Nullable Throwable failure;
        volatile boolean leads;
        /// It publishes the other fields.
        volatile boolean hasEnded;

        Call(long allocation, byte[] request) {
            this.allocation = allocation;
            this.request = request;
        }

        /// Returns whether it has a response.
        boolean make() {
            if (enqueue(this) || follow(this)) {
                lead(this);
            }
            return response != null;
        }
    }

    /// Creates a stream that is not connected.
    ///
    /// @param connector connects within a bounded time, or throws
    /// @param silenceNanos how long the node may take before it reads or responds
    CallStream(Supplier<ByteStream> connector, SessionState state, LongSupplier clock, long silenceNanos) {
        this.connector = connector;
        this.state = state;
        this.clock = clock;
        this.silenceNanos = silenceNanos;
    }

    boolean isConnected() {
        return line != null;
    }

    synchronized long started() {
        return started;
    }

    /// Makes a call and waits for its response. It keeps the interrupt status.
    byte[] call(long allocation, byte[] request, boolean isUpdate) {
        Call call = new Call(allocation, request);
        if (!NoInline.test(Call::make, call)) {
            throw failureOf(call, isUpdate);
        }
        return Objects.requireNonNull(call.response);
    }

    /// Returns whether the caller has to lead.
    private synchronized boolean enqueue(Call call) {
        unsent.add(call);
        started++;
        boolean leads = !hasLeader;
        hasLeader = true;
        return leads;
    }

    /// Returns whether the caller has to lead.
    private boolean follow(Call call) {
        if (isFar) {
            sendEarly();
        }
        StreamLine now = line;
        int yields = now != null && now.isShared() && !call.caller.isVirtual() ? YIELDS_MAX : 0;
        while (yields > 0 && !call.hasEnded && !call.leads && yielding.tryYield()) {
            yields--;
        }
        boolean wasInterrupted = false;
        while (!call.hasEnded && !call.leads) {
            LockSupport.park(this);
            wasInterrupted |= Thread.interrupted();
        }
        if (wasInterrupted) {
            Thread.currentThread().interrupt();
        }
        return !call.hasEnded;
    }

    private void sendEarly() {
        sending.lock();
        try {
            StreamLine now = line;
            if (now != null) {
                send(now);
                if (now.hasUnsent()) {
                    now.wake();
                }
            }
        } catch (IOException _) {
            // The leader finds the connection broken too.
        } finally {
            sending.unlock();
        }
    }

    private void lead(Call own) {
        try {
            exchange(own, connected(own));
        } catch (IOException | RuntimeException | Error e) {
            disconnect();
            failAll(e);
        }
        handOver();
    }

    private void handOver() {
        Call successor;
        boolean closes;
        synchronized (this) {
            successor = sent.isEmpty() ? unsent.peek() : sent.peek();
            closes = successor == null && !state.isOpen() && line != null;
            hasLeader = successor != null || closes;
        }
        if (closes) {
            disconnect();
            handOver();
        } else if (successor != null) {
            successor.leads = true;
            LockSupport.unpark(successor.caller);
        }
    }

    private StreamLine connected(Call own) throws IOException {
        StreamLine now = line;
        long nowNanos = clock.getAsLong();
        if (now != null && nowNanos - heardNanos > PAUSE_NANOS) {
            check(now, own);
            now = line;
        }
        if (!state.isOpen()) {
            throw new ClosedChannelException();
        }
        if (now == null) {
            now = connect();
            nowNanos = clock.getAsLong();
            line = now;
        }
        heardNanos = nowNanos;
        return now;
    }

    /// Checks the connection, unless a request is in flight: the leader's own is the first.
    private void check(StreamLine now, Call own) {
        sending.lock();
        try {
            if (!own.wasSent) {
                now.check();
            }
        } catch (IOException _) {
            disconnect();
        } finally {
            sending.unlock();
        }
    }

    private StreamLine connect() throws IOException {
        // An interrupt would close the socket while that blocks.
        boolean wasInterrupted = Thread.interrupted();
        try {
            return new StreamLine(connector.get());
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void exchange(Call own, StreamLine now) throws IOException {
        long startNanos = heardNanos;
        boolean isTimed = !own.wasSent;
        send(now);
        boolean hasReceived = !now.hasUnsent() && (now.isShared() ? policy.await(now, poll, 1) : policy.awaitSocket(now, poll, inFlight));
        while (true) {
            if (pollFailure != null) {
                throw pollFailure;
            }
            if (hasReceived) {
                heardNanos = clock.getAsLong();
                deliver(now);
            }
            if (own.hasEnded) {
                break;
            }
            await(now);
            hasReceived = NoInline.test(StreamLine::receive, now);
        }
        if (isTimed && heardNanos - startNanos < roundTripNanosMin) {
            roundTripNanosMin = heardNanos - startNanos;
            isFar = roundTripNanosMin > FAR_NANOS && !now.isShared();
        }
    }

    /// Sends the requests that have queued up, as far as the stream takes them. Returns whether it has written anything.
    private boolean send(StreamLine now) throws IOException {
        boolean hasWritten = false;
        sending.lock();
        try {
            boolean hasMore;
            do {
                hasMore = fill(now);
                hasWritten |= NoInline.test(StreamLine::send, now);
            } while (hasMore && !now.hasUnsent());
            return hasWritten;
        } finally {
            sending.unlock();
        }
    }

    /// Returns whether requests are left over.
    private synchronized boolean fill(StreamLine now) {
        while (!unsent.isEmpty() && !now.isFull()) {
            Call call = unsent.remove();
            call.wasSent = true;
            sent.add(call);
            now.append(call.allocation, call.request);
        }
        inFlight = sent.size();
        return !unsent.isEmpty();
    }

    private boolean poll(StreamLine now) {
        try {
            return NoInline.test(StreamLine::receive, now);
        } catch (IOException e) {
            pollFailure = e;
            return true;
        }
    }

    /// Goes on sending, or sleeps until the stream may be ready.
    private void await(StreamLine now) throws IOException {
        if (!state.isOpen()) {
            throw new ClosedChannelException();
        }
        if (now.hasUnsent() && send(now)) {
            heardNanos = clock.getAsLong();
            return;
        }
        long leftNanos = silenceNanos - (clock.getAsLong() - heardNanos);
        if (leftNanos <= 0) {
            throw new SocketTimeoutException("the node was silent for " + silenceNanos / 1_000_000 + " ms");
        }
        now.await(leftNanos);
    }

    private void deliver(StreamLine now) throws ProtocolException {
        try {
            synchronized (this) {
                for (byte[] response = now.next(); response != null; response = now.next()) {
                    Call call = sent.poll();
                    if (call == null) {
                        throw new ProtocolException("the node responded to no request");
                    }
                    call.response = response;
                    ending.add(call);
                }
            }
        } finally {
            wakeEnding();
        }
    }

    private void failAll(Throwable cause) {
        synchronized (this) {
            ending.addAll(sent);
            ending.addAll(unsent);
            sent.clear();
            unsent.clear();
        }
        ending.forEach(call -> call.failure = cause);
        wakeEnding();
    }

    private void wakeEnding() {
        for (int i = 0; i < ending.size(); i++) {
            Call call = ending.get(i);
            call.hasEnded = true;
            if (!call.caller.equals(Thread.currentThread())) {
                LockSupport.unpark(call.caller);
            }
        }
        ending.clear();
    }

    private LeaseException failureOf(Call call, boolean isUpdate) {
        String message = state.node() + ": a call failed (" + call.failure + "); ";
        return call.wasSent && isUpdate
                ? OutcomeUnknownException.of(message + "it may have taken effect or yet do so: check before retrying", call.failure)
                : NodeUnavailableException.of(message + "it changed nothing: try again", call.failure);
    }

    private void disconnect() {
        sending.lock();
        try {
            StreamLine now = line;
            line = null;
            pollFailure = null;
            if (now != null) {
                now.close();
            }
        } finally {
            sending.unlock();
        }
    }

    /// Fails all calls and disconnects, without waiting for them. The session's state must say that it has ended.
    void close() {
        boolean leads;
        synchronized (this) {
            leads = !hasLeader;
            hasLeader = true;
        }
        StreamLine now = line;
        if (leads) {
            handOver();
        } else if (now != null) {
            now.wake();
        }
    }
}
