package io.leasehold.lease.internal.call;

import static io.leasehold.lease.internal.protocol.CallCodec.MESSAGE_BYTES;
import static io.leasehold.lease.internal.protocol.CallCodec.RECEIVES;

import io.leasehold.lease.internal.protocol.CallCodec;
import io.leasehold.lease.internal.protocol.CallFrame;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.RdmaError;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.SendBatch;
import io.leasehold.rdma.WorkCompletion;
import io.leasehold.rdma.WorkCompletionOpcode;
import java.lang.foreign.Arena;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumSet;
import java.util.function.Function;

/// One end of a call queue pair, with its completion queue and buffers. It never waits. Not thread-safe.
///
/// Each message costs a *credit*, which the peer returns in one of its own messages after it has posted the receive again. A slow peer
/// therefore stalls the sender, where a SEND without a receive would break the connection. The last credit is kept for a message that
/// returns half a window of credits, so the two ends cannot block each other.
public final class CallConnection implements AutoCloseable {
    private static final int SENDS = RECEIVES;
    /// A completion costs a wake-up, so only every so many SENDs ask for one. It frees the buffers of the earlier ones too.
    private static final int SIGNAL_INTERVAL = SENDS / 2;
    private static final int CREDITS_WORTH_A_MESSAGE = RECEIVES / 2;
    private static final int PAGE_BYTES = 4096;

    /// Takes the frames that arrive.
    @FunctionalInterface
    public interface Receiver {
        void receive(CallFrame frame) throws MalformedMessageException;
    }

    private final Deque<Runnable> closers = new ArrayDeque<>();
    private final CompletionQueue completions;
    private final MemoryRegion buffers;
    private final ByteBuffer bytes;
    private final QueuePair queuePair;
    private final SendBatch batch;
    private final WorkCompletion completion = new WorkCompletion();
    private int credits = RECEIVES;
    private int creditsOwed;
    private long sendsPosted;
    private long sendsCompleted;

    /// Creates a queue pair in INIT with its receives posted.
    ///
    /// @param queuePairs creates the queue pair in `domain`
    /// @throws RdmaException if the device lacks the resources; then nothing is left open
    @SuppressWarnings("MustBeClosedChecker") // The closers own the arena.
    public CallConnection(RdmaDevice device, ProtectionDomain domain, Function<QueuePairOptions, QueuePair> queuePairs) {
        try {
            Arena arena = Arena.ofShared();
            closers.push(arena::close);
            buffers = domain.register(arena.allocate(offset(RECEIVES + SENDS), PAGE_BYTES), EnumSet.of(AccessFlag.LOCAL_WRITE));
            closers.push(buffers::close);
            bytes = buffers.memory().asByteBuffer();
            completions = device.createCompletionQueue(RECEIVES + SENDS);
            closers.push(completions::close);
            queuePair = queuePairs.apply(QueuePairOptions.of(completions, completions).withDepth(SENDS, RECEIVES).withMaxInlineBytes(0));
            closers.push(queuePair::close);
            batch = queuePair.newSendBatch();
            queuePair.toInit();
            for (int slot = 0; slot < RECEIVES; slot++) {
                check(queuePair.postReceive(slot, buffers, offset(slot), MESSAGE_BYTES));
            }
        } catch (RuntimeException | Error e) {
            closers.forEach(Runnable::run);
            throw e;
        }
    }

    public QueuePair queuePair() {
        return queuePair;
    }

    /// Runs `handler` whenever [#receive] has something to do, which includes finding the connection broken.
    public void onCompletion(Runnable handler) {
        completions.onCompletion(handler);
    }

    /// See [CompletionQueue#stopPolling()]. Any thread may call it.
    public void stopPolling() {
        completions.stopPolling();
    }

    /// Passes the frames that have arrived to `receiver`. It takes at most a full completion queue, because later completions signal again.
    ///
    /// @return whether there was a completion
    /// @throws RdmaException if the connection has broken
    /// @throws MalformedMessageException if the peer has violated the protocol
    public boolean receive(Receiver receiver) throws MalformedMessageException {
        int left = completions.capacity();
        for (; left > 0 && completions.poll(completion); left--) {
            if (!completion.succeeded()) {
                throw new RdmaException(RdmaError.UNREACHABLE, "a work request ended with " + completion.status());
            } else if (completion.opcode() == WorkCompletionOpcode.SEND) {
                sendsCompleted = completion.id() + 1;
            } else if (completion.opcode() == WorkCompletionOpcode.RECV) {
                deliver((int) completion.id(), completion.byteLength(), receiver);
            } else {
                throw new MalformedMessageException("the peer may only SEND, but caused " + completion);
            }
        }
        return left < completions.capacity();
    }

    private void deliver(int slot, int lengthBytes, Receiver receiver) throws MalformedMessageException {
        CallCodec.Message message = CallCodec.decode(bytes.slice(offset(slot), lengthBytes));
        credits += message.credits();
        if (credits > RECEIVES || creditsOwed == RECEIVES) {
            throw new MalformedMessageException("the peer returned or spent credits that it did not have");
        }
        for (CallFrame frame : message.frames()) {
            receiver.receive(frame);
        }
        check(queuePair.postReceive(slot, buffers, offset(slot), MESSAGE_BYTES));
        creditsOwed++;
    }

    /// Sends as much of `outbox` as credits and buffers allow, with one doorbell. Returns whether it has sent anything.
    ///
    /// @throws RdmaException if the connection has broken
    public boolean send(Outbox outbox) {
        while (sendsPosted - sendsCompleted < SENDS && hasMessage(outbox)) {
            int offset = offset(RECEIVES + (int) (sendsPosted % SENDS));
            ByteBuffer message = bytes.slice(offset, MESSAGE_BYTES);
            CallCodec.encodeHeader(creditsOwed, message);
            batch.send(sendsPosted, buffers, offset, outbox.fill(message, CallCodec.HEADER_BYTES));
            creditsOwed = 0;
            credits--;
            if (++sendsPosted % SIGNAL_INTERVAL != 0) {
                batch.unsignalled();
            }
        }
        boolean hasMessages = batch.size() > 0;
        if (hasMessages) {
            check(batch.post());
        }
        return hasMessages;
    }

    private boolean hasMessage(Outbox outbox) {
        return creditsOwed >= CREDITS_WORTH_A_MESSAGE ? credits > 0 : credits > 1 && !outbox.isEmpty();
    }

    private static void check(PostStatus status) {
        if (status != PostStatus.POSTED) {
            throw new RdmaException(RdmaError.INVALID_STATE, "the queue pair refused a work request with " + status);
        }
    }

    private static int offset(int slot) {
        return slot * MESSAGE_BYTES;
    }

    /// Disconnects and frees everything, which a paused peer can delay. After a failure the rest stays allocated, because the device may
    /// still use it.
    @Override
    public void close() {
        while (!closers.isEmpty()) {
            closers.pop().run();
        }
    }
}
