package io.leasehold.lease.internal.node.call;

import com.google.common.base.Verify;
import io.leasehold.lease.internal.call.FrameStream;
import io.leasehold.lease.internal.ledger.Budget;
import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.protocol.CallCodec;
import io.leasehold.lease.internal.protocol.CallFrame;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.lease.internal.protocol.OneFrameCall;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.lease.internal.resident.ResidentCaller;
import io.leasehold.lease.internal.signals.LimitUsage;
import io.leasehold.rdma.internal.stream.ByteStream;
import io.leasehold.rdma.internal.stream.Penalty;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.channels.SelectionKey;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Serves one stream of a session. Only the thread of its [StreamLoop] uses it, apart from the methods of [ServedConnection].
///
/// A turn reads, runs the requests that have come, and then writes. A stream for the engine shares its loop with other sessions. It serves
/// each request in place in the input buffer, and takes no request while a short response is unsent. So a client that does not read costs
/// the node only its buffers, which count in the ledger.
final class ServedStream implements ServedConnection {

    /// A turn ends after so much time, and leaves the other requests to the next.
    private static final long TURN_NANOS = 500_000;
    /// A turn takes so many pieces of a long request or response, since a round of the loop costs several system calls.
    private static final int PIECES_MAX = 4;
    /// A client's ping may wait behind a long request, so the node answers one unasked after so many bytes.
    private static final int UNANSWERED_BYTES_MAX = 256 << 10;

    final ByteStream stream;
    final Penalty penalty;
    private final FrameStream frames;
    private final StreamLoop loop;
    private final SessionPermits permits;
    private final CallDispatcher dispatcher;
    /// `null` unless the stream is for the engine.
    private final @Nullable OneFrameCall engineCall;
    private final LongSupplier clock;
    private final Charge buffers;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final AtomicBoolean hasTasks = new AtomicBoolean();
    private final AtomicBoolean isStopped = new AtomicBoolean();
    private final CompletableFuture<Void> ended = new CompletableFuture<>();
    private final LongResponses longResponses;
    private final HeldRequests held = new HeldRequests();
    private final HeldRequests.Review heldReview = this::tryServeHeld;
    /// Any thread may run it.
    private final Runnable onChange = this::reviewHeldSoon;
    private boolean isHeldDue;
    private boolean hasFrame;
    private int unansweredBytes;
    // The loop keeps these.
    @Nullable SelectionKey key;
    boolean isAwake;
    long busyNanos;

    /// @param engine the name of the engine if the stream is for that alone
    ServedStream(ByteStream stream, Penalty penalty, StreamLoop loop, SessionPermits permits, @Nullable String engine,
            Function<Executor, CallDispatcher> dispatchers, LongSupplier clock) {
        this.stream = stream;
        this.penalty = penalty;
        this.loop = loop;
        this.permits = permits;
        this.clock = clock;
        frames = new FrameStream(stream, permits.payer()::mayBuffer);
        longResponses = new LongResponses(frames.out(), permits.payer().budget());
        engineCall = engine == null ? null : new OneFrameCall(engine);
        buffers = permits.payer().charge(Purpose.CALLS, "");
        dispatcher = dispatchers.apply(this);
    }

    /// Returns whether it has done anything.
    boolean turn() throws IOException, MalformedMessageException {
        if (hasTasks.get()) {
            hasTasks.set(false);
            for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
                task.run();
            }
        }
        if (isHeldDue && mayRead()) {
            isHeldDue = !held.review(heldReview, this::hasRoom, clock.getAsLong());
        }
        boolean hasWritten = false;
        for (int pieces = 0; pieces < PIECES_MAX && hasOutput() && write(); pieces++) {
            hasWritten = true;
        }
        int pieces = 0;
        while (mayRead() && (hasFrame || NoInline.test(FrameStream::read, frames))) {
            serveFrames();
            write();
            if (++pieces == PIECES_MAX || hasFrame || !dispatcher.isAssembling()) {
                break;
            }
        }
        return hasWritten || pieces > 0;
    }

    private boolean hasOutput() {
        return frames.isWriting() || !dispatcher.outbox().isEmpty() || !longResponses.outbox().isEmpty();
    }

    /// Whether a turn may add another response.
    private boolean hasRoom() {
        return frames.out().bytes().position() < FrameStream.BATCH_BYTES && !dispatcher.isBusy() && !longResponses.isFull();
    }

    boolean holdsRequests() {
        return !held.isEmpty();
    }

    private void reviewHeldSoon() {
        execute(this::noteHeldDue);
    }

    /// Has the next turn look at the requests that wait.
    void noteHeldDue() {
        isHeldDue = holdsRequests();
    }

    private boolean mayRead() {
        return engineCall == null || (!frames.isWriting() && hasRoom());
    }

    private void serveFrames() throws MalformedMessageException {
        ByteBuffer bytes = frames.in().bytes().flip();
        long firstNanos = 0;
        for (int served = 0; CallCodec.missingBytes(bytes) <= 0; served++) {
            // A lone request needs no clock, and a stream with a loop of its own holds up nobody.
            if (engineCall != null && served > 0) {
                long nowNanos = clock.getAsLong();
                firstNanos = served == 1 ? nowNanos : firstNanos;
                if (nowNanos - firstNanos > TURN_NANOS || !hasRoom()) {
                    break;
                }
            }
            if (engineCall == null || !NoInline.test(ServedStream::serveInPlace, this)) {
                dispatch(CallCodec.decodeFrame(bytes));
            }
        }
        unansweredBytes += bytes.position();
        hasFrame = frames.keepRest();
    }

    /// Returns false, and takes nothing, unless the next frames are a whole call for which the session has a permit.
    private boolean serveInPlace() {
        OneFrameCall call = Objects.requireNonNull(engineCall);
        ByteBuffer bytes = frames.in().bytes();
        int start = bytes.position();
        int limit = bytes.limit();
        if (!call.tryRead(bytes)) {
            return false;
        }
        int end = bytes.limit();
        boolean isHeld = mustWait(call, bytes, 0) && held.tryAdd(bytes, start, end, clock.getAsLong());
        if (isHeld) {
            loop.noteHolder(this);
        }
        boolean isTaken = isHeld || respond(call, bytes);
        bytes.limit(limit).position(isTaken ? end : start);
        return isTaken;
    }

    private boolean mustWait(OneFrameCall call, ByteBuffer request, long heldNanos) {
        return call.isUpdate() && permits.mustWait(call.allocation(), request, heldNanos, onChange);
    }

    /// Returns false if the session lacks its permit.
    private boolean respond(OneFrameCall call, ByteBuffer request) {
        call.beginResponse(frames.out());
        if (!permits.serve(call.allocation(), request, call.isUpdate(), frames.out())) {
            call.discardResponse(frames.out());
            return false;
        }
        if (!longResponses.tryTake(call)) {
            call.endResponse(frames.out());
        }
        return true;
    }

    private boolean tryServeHeld(ByteBuffer request, long heldNanos) throws MalformedMessageException {
        OneFrameCall call = Objects.requireNonNull(engineCall);
        Verify.verify(call.tryRead(request));
        if (mustWait(call, request, heldNanos)) {
            return false;
        }
        if (!respond(call, request)) {
            request.clear().order(ByteOrder.LITTLE_ENDIAN);
            while (request.hasRemaining()) {
                dispatch(CallCodec.decodeFrame(request));
            }
        }
        return true;
    }

    private void dispatch(CallFrame frame) throws MalformedMessageException {
        if (engineCall != null && frame instanceof CallFrame.Request request
                && (!permits.isEngine(request.provider()) || request.payloadBytes() > ResidentCaller.REQUEST_BYTES_MAX)) {
            throw new MalformedMessageException("a stream for the engine does not carry " + request.payloadBytes()
                    + " bytes for that provider");
        }
        dispatcher.receive(frame);
    }

    private boolean write() throws IOException, MalformedMessageException {
        if (unansweredBytes > UNANSWERED_BYTES_MAX) {
            unansweredBytes = 0;
            dispatcher.receive(new CallFrame.Ping(0));
        }
        boolean hasWritten = frames.write(dispatcher.outbox().isEmpty() ? longResponses.outbox() : dispatcher.outbox());
        unansweredBytes = hasWritten ? 0 : unansweredBytes;
        chargeBuffers();
        if (hasWritten && buffers.bytes() > 0 && !permits.payer().mayBuffer(buffers.bytes())) {
            shrink();
        }
        return hasWritten;
    }

    /// The session's own charge covers those of the usual size.
    private void chargeBuffers() {
        Budget budget = permits.payer().budget();
        long bytes = budget.arrayBytes(frames.in().bytes().capacity()) + budget.arrayBytes(frames.out().bytes().capacity())
                - 2 * budget.arrayBytes(FrameStream.USUAL_BYTES) + longResponses.heapBytes()
                + (frames.out().spareBytes() == 0 ? 0 : budget.arrayBytes(frames.out().spareBytes()));
        if (bytes != buffers.bytes()) {
            buffers.set(bytes);
            loop.noteGrownBuffers();
        }
    }

    boolean hasGrownBuffers() {
        return buffers.bytes() > 0;
    }

    /// Has the selector watch the stream, unless there is something to do now.
    boolean trySleep(SelectionKey watched) {
        boolean writes = hasOutput();
        int operations = 0;
        if (writes || mayRead()) {
            operations = (hasFrame || isHeldDue) && mayRead() ? 0 : stream.prepareWait(mayRead(), writes);
            if (operations == 0) {
                return false;
            }
        }
        watched.interestOps(operations);
        return true;
    }

    /// Gives up buffers that have grown.
    void shrink() {
        frames.in().shrink();
        frames.out().shrink();
        chargeBuffers();
    }

    void close() {
        try {
            StreamLoop.closeQuietly(stream);
            buffers.close();
            dispatcher.close();
        } finally {
            ended.complete(null);
        }
    }

    /// The tasks that come together, such as the responses to one entry of a log, share a turn.
    @Override
    public void execute(Runnable task) {
        tasks.add(task);
        if (!hasTasks.get() && !hasTasks.getAndSet(true)) {
            loop.wakeSoon(this);
        }
    }

    @Override
    public boolean stop() {
        loop.dropSoon(this);
        return !isStopped.getAndSet(true);
    }

    @Override
    public CompletableFuture<Void> ended() {
        return ended;
    }

    @Override
    public List<LimitUsage> limits() {
        return dispatcher.limits();
    }
}
