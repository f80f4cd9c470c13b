package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.AsyncEvent;
import io.leasehold.rdma.QueuePairAddress;
import io.leasehold.rdma.QueuePairState;
import io.leasehold.rdma.WorkCompletion;
import io.leasehold.rdma.WorkCompletionStatus;
import io.leasehold.rdma.Yielding;
import io.leasehold.rdma.internal.NicClock;
import java.io.IOException;
import java.lang.foreign.MemorySegment;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The link over one TCP connection, with a thread that reads it.
///
/// **Who reads.** To be woken takes longer than an answer on the same host takes to come. So the thread looks and yields for a
/// bounded time, longer where that has proved worth it, before it waits in a selector. A caller that polls its completion queue
/// reads answers itself ([#advance]); while the thread sees somebody do that steadily, it naps and looks now and then whether it is
/// still so. What a poller must not do, it leaves to the thread: running handlers and ending the wire.
///
/// **Why it cannot deadlock.** Nobody ever waits for the connection to take bytes. Posters and the reader write what it takes at
/// once; the rest stays in the bounded [TcpOutput], requests that do not fit stay in the send queue, and the reader goes on when
/// the connection is writable again. Answers always fit, because the requester bounds what it asks for. So the reader of each
/// side always comes back to reading, whatever both sides are writing, and a peer that stops reading stops only itself.
///
/// Whoever reads handles a batch of input under the send lock of its queue pair and answers it with one write; the thread tells the
/// completion queues when it has released the lock.
final class TcpWire implements RemoteWire, PolledWire, Runnable {
    private static final System.Logger LOG = System.getLogger(TcpWire.class.getName());
    /// How long a silent connection lives at least.
    private static final long SILENCE_MIN_NANOS = 3_000_000_000L;
    /// Silence for so many pings means that the peer is gone.
    private static final int PINGS = 3;
    /// How long an ended connection waits for the peer to read the last answers and to close its end.
    private static final long LINGER_NANOS = 500_000_000L;
    /// For how long the thread looks before it waits in the selector: about as long as it takes to be woken.
    private static final long PATIENCE_MIN_NANOS = 20_000;
    private static final long PATIENCE_MAX_NANOS = 200_000;
    /// How long the thread naps while others poll.
    private static final long NAP_MIN_NANOS = 100_000;
    private static final long NAP_MAX_NANOS = 400_000;
    /// So many looks of pollers during a nap mean that they poll steadily.
    private static final int STEADY_LOOKS = 2;
    /// How long the thread stays awake beside pollers who left something unread.
    private static final long DISTRUST_NANOS = 10_000_000;
    private static final int INPUT_MIN = 1 << 13;
    private static final int INPUT_MAX = 2 * (Frame.HEADER_BYTES + Frame.SEGMENT_BYTES);

    private static final VarHandle WAITING;

    static {
        try {
            WAITING = MethodHandles.lookup().findVarHandle(TcpWire.class, "waiting", boolean.class);
        } catch (ReflectiveOperationException e) {
            throw new ExceptionInInitializerError(e);
        }
    }

    private final WorkQueues own;
    private final SocketChannel channel;
    private final Selector selector;
    private final SelectionKey key;
    private final QueuePairAddress peer;
    private final TcpOutput output = new TcpOutput();
    private final FrameRequester requester;
    private final FrameResponder responder;
    private final AtomicReference<@Nullable String> ended = new AtomicReference<>();
    private final Thread thread;
    private final CountDownLatch finished = new CountDownLatch(1);
    private final long responseNanos;
    private final long silenceNanos;
    private final long tickNanos;
    private final BooleanSupplier answerIsLate = this::answerIsLate;
    private final BooleanSupplier receiveIsLate = this::receiveIsLate;

    /// Whose holder reads; taken before the send lock. Posters do not need it, and looking whether something has come takes a system
    /// call.
    private final ReentrantLock reading = new ReentrantLock();
    // Under the lock for reading.
    private ByteBuffer input = TcpOutput.allocate(INPUT_MIN);
    private long inputAddress = MemorySegment.ofBuffer(input).address();

    // Under the send lock.
    private boolean owesPong;
    // The queue pair has failed: nothing that comes in counts any more, until whoever failed it ends this wire.
    private boolean deaf;

    // Written under the send lock, read by anybody as hints. Not by volatile stores, which hold up those before them.
    private volatile boolean waiting;
    private volatile boolean writesWanted;
    // Written by pollers, who may overwrite each other's: a hint.
    private int looks;

    // What others leave to the thread.
    private volatile int effects;
    private volatile boolean untold;
    private volatile boolean heard;
    private volatile @Nullable Throwable failure;

    // Of the thread.
    private volatile boolean asleep;
    private volatile boolean napping;
    private volatile boolean distrusts;
    private int interest = SelectionKey.OP_READ;
    private int seenLooks;
    private long napNanos = NAP_MIN_NANOS;
    private boolean hasNapped;
    private boolean pollersWork;
    private long patienceNanos = PATIENCE_MIN_NANOS;
    private long busyNanos;
    private final Yielding yielding = new Yielding();
    private long distrustNanos;
    private long nowNanos;
    private long checkedNanos;
    private long heardNanos;
    private long pingedNanos;

    /// A wire over a connection that both sides agreed on.
    ///
    /// @param opening bytes to be written before the first frame
    TcpWire(WorkQueues own, SocketChannel channel, QueuePairAddress peer, byte[] opening) throws IOException {
        this.own = own;
        this.channel = channel;
        this.peer = peer;
        responseNanos = NicClock.nanosOf(own.options().responseTimeout());
        silenceNanos = Math.max(SILENCE_MIN_NANOS, PINGS * responseNanos);
        tickNanos = Math.min(responseNanos / 4, silenceNanos / (2 * PINGS));
        requester = new FrameRequester(own, output);
        responder = new FrameResponder(own, output);
        output.putOpening(opening);
        channel.configureBlocking(false);
        selector = Selector.open();
        try {
            key = channel.register(selector, SelectionKey.OP_READ);
        } catch (IOException e) {
            selector.close();
            throw e;
        }
        thread = own.device().threads().newPlatform("leasehold-nic-" + own.device().attributes().name() + '-' + own.number(), this);
    }

    @Override
    public void start() {
        try {
            own.addPolled(this);
            own.device().threads().start(thread);
        } catch (RuntimeException | Error e) {
            own.removePolled(this);
            end("the thread of the link did not start: " + e, AsyncEvent.Type.QP_FATAL);
            closeQuietly();
            finished.countDown();
            throw e;
        }
    }

    @Override
    public boolean isServedHere() {
        return Thread.currentThread() == thread;
    }

    @Override
    public void discard() {
        closeQuietly();
    }

    // ---- on any thread

    @Override
    public int pump(long limit) {
        if (ended.get() != null) {
            return NOTHING;
        }
        int left = fail(requester.pump(limit), false);
        flush();
        showWaiting();
        return left;
    }

    /// Under the send lock.
    private void showWaiting() {
        boolean nowWaiting = requester.isWaiting();
        if (waiting != nowWaiting) {
            WAITING.setRelease(this, nowWaiting);
        }
    }

    /// Fails the request at the head and all behind it, if `status` says so. Under the send lock.
    private int fail(WorkCompletionStatus status, boolean refused) {
        if (status == WorkCompletionStatus.SUCCESS) {
            return NOTHING;
        }
        own.markError();
        long inDoubt = requester.giveUp();
        own.sends().finish(status);
        // A refused request is the last that the peer has looked at.
        own.sends().flush(refused ? 0 : inDoubt);
        return FAILED;
    }

    /// Writes what the connection takes; the thread does the rest. Under the send lock.
    private void flush() {
        try {
            if (!output.flush(channel) && !writesWanted) {
                writesWanted = true;
                wakeThread();
            }
        } catch (IOException e) {
            // The thread finds the connection broken as well, and can report it without a lock.
            wakeThread();
        }
    }

    private void wakeThread() {
        if (napping) {
            LockSupport.unpark(thread);
        } else {
            selector.wakeup();
        }
    }

    @Override
    public boolean advance(SoftCompletionQueue polled, @Nullable WorkCompletion into) {
        if (!waiting || !reading.tryLock()) {
            return false;
        }
        looks++;
        try {
            if (read()) {
                int left = takeIn(true);
                if (left != NOTHING) {
                    leaveEffects(left);
                }
                untold = true;
                if (asleep) {
                    wakeThread();
                }
            }
            return false;
        } finally {
            reading.unlock();
        }
    }

    private void leaveEffects(int left) {
        own.sendLock().lock();
        try {
            effects |= left;
        } finally {
            own.sendLock().unlock();
        }
        wakeThread();
    }

    @Override
    public void leave() {
        if (napping) {
            distrusts = true;
            wakeThread();
        }
    }

    /// Reads what has come, if something has and the wire has not ended. Under the lock for reading.
    private boolean read() {
        if (ended.get() != null || failure != null) {
            return false;
        }
        try {
            int count = channel.read(input);
            if (count < 0) {
                throw new ClosedChannelException();
            }
            if (count > 0 && !heard) {
                heard = true;
            }
            return count > 0;
        } catch (IOException e) {
            leaveToThread(e);
            return false;
        }
    }

    private void leaveToThread(Throwable cause) {
        failure = cause;
        wakeThread();
    }

    @Override
    public int maxWholeWriteBytes() {
        return output.segmentBytes();
    }

    @Override
    public void settle(int left) {
        if ((left & FAILED) != 0) {
            own.finishError("a request failed");
        }
    }

    @Override
    public void receivePosted() {
        own.sendLock().lock();
        try {
            responder.receivePosted();
            flush();
        } finally {
            own.sendLock().unlock();
        }
    }

    @Override
    public long giveUp() {
        return requester.giveUp();
    }

    @Override
    public void breakOff(String cause) {
        if (ended.compareAndSet(null, cause)) {
            wakeThread();
        }
    }

    @Override
    public void awaitEnd(long deadlineNanos) {
        if (isServedHere()) {
            return;
        }
        try {
            // Whoever made the wire may be about to start the thread: one cannot join it before.
            boolean over = finished.await(deadlineNanos - NicClock.nanos(), TimeUnit.NANOSECONDS)
                    && thread.join(Duration.ofNanos(deadlineNanos - NicClock.nanos()));
            if (!over) {
                LOG.log(System.Logger.Level.WARNING, "{0} still runs", thread.getName());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    // ---- the thread

    @Override
    public void run() {
        nowNanos = NicClock.nanos();
        heardNanos = nowNanos;
        pingedNanos = nowNanos;
        busyNanos = nowNanos;
        distrustNanos = nowNanos;
        try {
            // The opening must not wait for the first frame of a peer that waits for it.
            handle(false);
            while (ended.get() == null) {
                turn();
            }
        } catch (ProtocolViolation e) {
            LOG.log(System.Logger.Level.WARNING, "{0}: closing the connection to {1}: {2}", thread.getName(), peer,
                    e.getMessage());
            end("the peer violated the protocol: " + e.getMessage(), AsyncEvent.Type.QP_FATAL);
        } catch (FrameResponder.BrokenOnPurpose e) {
            closeQuietly();
            end("the connection to " + peer + " was broken on purpose", AsyncEvent.Type.PEER_GONE);
        } catch (ClosedChannelException e) {
            end("the connection to " + peer + " was closed", AsyncEvent.Type.PEER_GONE);
        } catch (IOException e) {
            end("the connection to " + peer + " broke: " + e.getMessage(), AsyncEvent.Type.PEER_GONE);
        } catch (RuntimeException | Error e) {
            LOG.log(System.Logger.Level.ERROR, thread.getName() + ": closing the connection to " + peer, e);
            end("the connection to " + peer + " failed: " + e, AsyncEvent.Type.QP_FATAL);
        } finally {
            own.removePolled(this);
            if (!own.isClosed()) {
                LockSupport.parkNanos(this, RESPITE_NANOS);
            }
            linger();
            closeQuietly();
            finished.countDown();
            own.tell();
        }
    }

    private void end(String cause, AsyncEvent.Type event) {
        if (ended.compareAndSet(null, cause)) {
            own.wireBroke(this, event, cause);
        }
    }

    /// Handles what there is, rests if that is in order, and looks at the clock.
    private void turn() throws IOException {
        rethrow();
        boolean comes = !pollersWork && handle(true);
        nowNanos = NicClock.nanos();
        if (heard) {
            heard = false;
            heardNanos = nowNanos;
        }
        if (distrusts || comes && hasNapped) {
            // Pollers that left something unread are none to rely on.
            distrusts = false;
            distrustNanos = nowNanos + DISTRUST_NANOS;
        }
        hasNapped = false;
        if (comes) {
            patienceNanos = Math.min(PATIENCE_MAX_NANOS, patienceNanos + (patienceNanos >> 3));
            busyNanos = nowNanos;
        }
        // Also while the peer goes on sending.
        if (untold || effects != NOTHING) {
            tidyUp();
        } else if (!comes) {
            rest();
        }
        if (nowNanos - checkedNanos > tickNanos / 2 || requester.isNotReady()) {
            checkedNanos = nowNanos;
            checkClock();
        }
    }

    /// What was thrown where nobody could deal with it.
    private void rethrow() throws IOException {
        switch (failure) {
            case null -> { }
            case IOException e -> throw e;
            case Throwable e -> throw new IllegalStateException(e);
        }
    }

    /// Does what pollers left to be done.
    private void tidyUp() {
        untold = false;
        int left;
        own.sendLock().lock();
        try {
            left = effects;
            effects = NOTHING;
        } finally {
            own.sendLock().unlock();
        }
        settle(left);
        own.tell();
    }

    /// Rests as long as there is reason to: by yielding, napping or waiting in the selector.
    private void rest() throws IOException {
        boolean steady = looks - seenLooks >= STEADY_LOOKS;
        pollersWork = false;
        if (writesWanted) {
            select();
        } else if (steady && nowNanos - distrustNanos > 0) {
            nap();
        } else if (nowNanos - busyNanos < patienceNanos) {
            napNanos = NAP_MIN_NANOS;
            if (!yielding.tryYield()) {
                select();
            }
        } else {
            patienceNanos = Math.max(PATIENCE_MIN_NANOS, patienceNanos >> 1);
            select();
        }
    }

    private void nap() {
        seenLooks = looks;
        napping = true;
        if (mayRest()) {
            LockSupport.parkNanos(this, napNanos);
        }
        napping = false;
        pollersWork = looks - seenLooks >= STEADY_LOOKS;
        hasNapped = !pollersWork;
        napNanos = Math.min(NAP_MAX_NANOS, 2 * napNanos);
        nowNanos = NicClock.nanos();
        busyNanos = nowNanos;
    }

    private void select() throws IOException {
        showInterest(writesWanted);
        asleep = true;
        if (mayRest()) {
            selector.select(selected -> { }, tickMillis());
        }
        asleep = false;
        nowNanos = NicClock.nanos();
        busyNanos = nowNanos;
    }

    private boolean mayRest() {
        return ended.get() == null && failure == null && effects == NOTHING && !untold;
    }

    private void showInterest(boolean writing) {
        int wanted = writing ? SelectionKey.OP_READ | SelectionKey.OP_WRITE : SelectionKey.OP_READ;
        if (wanted != interest) {
            key.interestOps(wanted);
            interest = wanted;
        }
    }

    private long tickMillis() {
        long nanos = tickNanos;
        if (requester.isNotReady()) {
            nanos = Math.min(nanos, requester.notReadyNanos() + own.receiverNotReadyNanos() - NicClock.nanos());
        }
        return Math.clamp(nanos / 1_000_000 + 1, 1, 1000);
    }

    /// Reads, unless it is the first time, and handles what has come.
    ///
    /// @return whether something had
    private boolean handle(boolean reads) throws IOException {
        if (!reading.tryLock()) {
            // A poller is at it.
            return false;
        }
        int left = NOTHING;
        boolean comes = false;
        try {
            comes = reads && read();
            if (comes || !reads || writesWanted) {
                left = takeIn(comes);
            }
        } finally {
            reading.unlock();
        }
        rethrow();
        settle(left);
        if (comes || !reads) {
            untold = false;
            own.tell();
        }
        return comes;
    }

    /// Handles the frames that were read, and goes on with what waited for room or for an answer. Under the lock for reading.
    private int takeIn(boolean hasInput) {
        own.sendLock().lock();
        try {
            // In error, what was on the way is flushed or about to be: an answer would find another request in its place.
            if (deaf || ended.get() != null || own.state() == QueuePairState.ERR || !own.isOn(this)) {
                input.clear();
                return NOTHING;
            }
            int left = NOTHING;
            writesWanted = false;
            if (hasInput) {
                boolean filled = !input.hasRemaining();
                left = frames();
                deaf = left != NOTHING;
                if (filled) {
                    growFor(input.capacity() + 1);
                }
            }
            responder.acknowledge();
            if (owesPong && output.put(Frame.PONG, 0, 0, 0)) {
                owesPong = false;
            }
            left |= own.pumpOn(this);
            output.flush(channel);
            writesWanted = !output.isEmpty();
            showWaiting();
            return left;
        } catch (IOException | RuntimeException | Error e) {
            deaf = true;
            leaveToThread(e);
            return NOTHING;
        } finally {
            own.sendLock().unlock();
        }
    }

    /// Handles whole frames and keeps the rest. Under both locks.
    private int frames() throws IOException {
        int end = input.position();
        int at = 0;
        int left = NOTHING;
        try {
            while (left == NOTHING && end - at >= Frame.HEADER_BYTES) {
                int payload = Frame.payload(input, at);
                int type = Frame.type(input, at);
                if (payload < 0 || payload > Frame.SEGMENT_BYTES || payload > 0 && !Frame.mayCarry(type)) {
                    throw new ProtocolViolation("a frame of type " + type + " with " + Integer.toUnsignedString(payload) + " bytes");
                }
                int bytes = Frame.HEADER_BYTES + payload;
                if (end - at < bytes) {
                    growFor(bytes);
                    break;
                }
                left = frame(at, type, payload);
                at += bytes;
            }
        } finally {
            requester.rest();
            responder.rest();
        }
        input.limit(end).position(at);
        input.compact();
        return left;
    }

    private int frame(int at, int type, int payload) throws IOException {
        long payloadAddress = inputAddress + at + Frame.HEADER_BYTES;
        if (Frame.isRequest(type)) {
            requester.rest();
            return responder.serve(input, at, type, payload, payloadAddress) == FrameResponder.STOPPED ? FAILED : NOTHING;
        }
        if (type == Frame.PING) {
            owesPong = true;
            return NOTHING;
        }
        if (type == Frame.PONG) {
            return NOTHING;
        }
        return fail(requester.answer(input, at, type, payload, payloadAddress), type == Frame.REFUSE);
    }

    /// Makes the input as large as it gets, if it has not room for so many bytes.
    private void growFor(int bytes) {
        if (input.capacity() < Math.min(bytes, INPUT_MAX)) {
            ByteBuffer old = input;
            input = TcpOutput.allocate(INPUT_MAX);
            inputAddress = MemorySegment.ofBuffer(input).address();
            input.put(0, old, 0, old.position());
            input.position(old.position());
        }
    }

    private void checkClock() throws IOException {
        long now = nowNanos;
        if (now - heardNanos > silenceNanos) {
            throw new IOException("no sign of life for " + (now - heardNanos) / 1_000_000 + " ms");
        }
        own.sendLock().lock();
        try {
            if (!output.isEmpty() && now - output.flushedNanos() > silenceNanos) {
                throw new IOException("the peer has read nothing for " + (now - output.flushedNanos()) / 1_000_000 + " ms");
            }
            if (now - heardNanos > silenceNanos / PINGS && now - pingedNanos > silenceNanos / PINGS
                    && output.put(Frame.PING, 0, 0, 0)) {
                pingedNanos = now;
                output.flush(channel);
                writesWanted = !output.isEmpty();
            }
        } finally {
            own.sendLock().unlock();
        }
        own.failHead(this, WorkCompletionStatus.RETRY_EXC_ERR, answerIsLate);
        own.failHead(this, WorkCompletionStatus.RNR_RETRY_EXC_ERR, receiveIsLate);
    }

    private boolean answerIsLate() {
        return requester.isLate(nowNanos, responseNanos);
    }

    private boolean receiveIsLate() {
        return requester.lacksReceive() && nowNanos - requester.notReadyNanos() >= own.receiverNotReadyNanos();
    }

    /// Gets the last answers to the peer: an end that closes with input unread would have them thrown away.
    private void linger() {
        long deadline = NicClock.nanos() + LINGER_NANOS;
        boolean shut = false;
        ByteBuffer sink = ByteBuffer.allocate(INPUT_MIN);
        try {
            while (channel.isOpen() && NicClock.nanos() < deadline) {
                if (!shut) {
                    shut = flushLast();
                }
                sink.clear();
                if (channel.read(sink) < 0) {
                    return;
                }
                showInterest(!shut);
                selector.select(selected -> { }, Math.max(1, (deadline - NicClock.nanos()) / 1_000_000));
            }
        } catch (IOException | RuntimeException e) {
            // The peer closed its end first, or broke: there is nobody to linger for.
            LOG.log(System.Logger.Level.DEBUG, "{0}: {1}", thread.getName(), e);
        }
    }

    private boolean flushLast() throws IOException {
        own.sendLock().lock();
        try {
            if (!output.flush(channel)) {
                return false;
            }
        } finally {
            own.sendLock().unlock();
        }
        channel.shutdownOutput();
        return true;
    }

    private void closeQuietly() {
        try (channel) {
            selector.close();
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "{0}: closing: {1}", thread.getName(), e);
        }
    }
}
