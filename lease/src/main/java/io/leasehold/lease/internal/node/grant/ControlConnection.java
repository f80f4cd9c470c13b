package io.leasehold.lease.internal.node.grant;

import static io.leasehold.lease.internal.node.grant.ControlBuffers.SENDS;

import io.leasehold.lease.internal.protocol.ControlCodec;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import io.leasehold.lease.internal.protocol.ReplyEncoder;
import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.RdmaError;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.SendBatch;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The node's end of a control queue pair, with its buffers.
///
/// Sending never waits: answers go to free buffers, what finds none waits in a bounded queue, and whatever goes wrong only makes
/// the connection [#isFailed]. A client that posts no receives fails its own connection when the device's patience with it is
/// over. Made on any thread; from then on the lock of its server thread guards it.
///
/// An answer that is out wakes the server thread for nothing. So only one in [#STRIDE] completes, which tells that those before it are out
/// as well, and the last one of a connection that is to go.
public final class ControlConnection implements AutoCloseable {
    /// Completions that its queue pair can have at one time.
    public static final int COMPLETIONS_MAX = ControlCodec.RECEIVES + SENDS;

    private static final int STRIDE = SENDS / 2;
    private static final int WAITING_MAX = 4 * ControlCodec.RECEIVES;
    private static final int SLOT_BITS = 8;
    private static final int SLOT_MASK = (1 << SLOT_BITS) - 1;
    private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration RECEIVER_NOT_READY_TIMEOUT = Duration.ofSeconds(1);

    private final long serial;
    private final UUID claimed;
    private final Optional<String> principal;
    private final BooleanSupplier admission;
    private final Consumer<ControlConnection> onTouched;
    private final ControlBuffers buffers;
    private final ReplyEncoder encoder;
    private final ReplyThrottle throttle;
    private final Runnable resume = this::touch;
    private final QueuePair queuePair;
    private final SendBatch batch;
    // How many answers were sent, and how many of them are out for sure. Answer n is in buffer n mod SENDS.
    private long sent;
    private long out;
    private int receives;
    private int receivedSinceFlush;
    private final ArrayDeque<byte[]> waiting = new ArrayDeque<>();
    private @Nullable NodeSession session;
    private boolean failed;
    private boolean leaving;
    private boolean touched;
    /// How many of its requests wait for the control thread.
    public int kept;

    /// @param serial a number that no other connection of the node has
    /// @param claimed the session that the client has named
    /// @param onTouched told when there is something to flush or it has failed
    /// @param startsSmall whether the buffers grow on demand; the first burst of requests may then have to wait for receives
    public ControlConnection(long serial, UUID claimed, Optional<String> principal, BooleanSupplier admission,
            Consumer<ControlConnection> onTouched, ProtectionDomain domain, CompletionQueue completions, ReplyEncoder encoder,
            ReplyThrottle throttle, boolean startsSmall) {
        this.throttle = throttle;
        this.encoder = encoder;
        this.principal = principal;
        this.admission = admission;
        this.serial = serial;
        this.claimed = claimed;
        this.onTouched = onTouched;
        buffers = new ControlBuffers(domain);
        try {
            queuePair = domain.createQueuePair(QueuePairOptions.of(completions, completions)
                    .withDepth(SENDS, ControlCodec.RECEIVES).withMaxInlineBytes(0)
                    .withTimeouts(RESPONSE_TIMEOUT, RECEIVER_NOT_READY_TIMEOUT));
        } catch (RuntimeException | Error e) {
            buffers.close();
            throw e;
        }
        try {
            batch = queuePair.newSendBatch();
            queuePair.toInit();
            if (!startsSmall) {
                buffers.grow();
            }
            postNewReceives();
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    /// Who the client has proved to be, if the node authenticates.
    public Optional<String> principal() {
        return principal;
    }

    /// Tests whether that proof still holds.
    public BooleanSupplier admission() {
        return admission;
    }

    private void postNewReceives() {
        while (receives < buffers.receives()) {
            PostStatus status = repost(receives++);
            if (status != PostStatus.POSTED) {
                throw new RdmaException(RdmaError.OUT_OF_RESOURCES, "a receive for messages was not posted: " + status);
            }
        }
    }

    /// The serial number of the connection that the request with this work-request id belongs to.
    public static long serialOf(long id) {
        return id >>> SLOT_BITS;
    }

    public long serial() {
        return serial;
    }

    public QueuePair queuePair() {
        return queuePair;
    }

    /// The session that the client named when it connected.
    public UUID claimed() {
        return claimed;
    }

    /// The session that it belongs to, after the Hello.
    public @Nullable NodeSession session() {
        return session;
    }

    public void attach(@Nullable NodeSession owner) {
        session = owner;
    }

    /// Whether it is of no further use.
    public boolean isFailed() {
        return failed;
    }

    public void fail() {
        if (!failed) {
            failed = true;
            touch();
        }
    }

    private void touch() {
        if (!touched) {
            touched = true;
            onTouched.accept(this);
        }
    }

    /// Nothing more is said on this connection: it can go when all answers are out.
    public void leave() {
        leaving = true;
        touch();
        if (!failed && out < sent && waiting.isEmpty() && batch.size() == 0) {
            // Nothing more need complete; clients pass over an answer that they have.
            byte[] last = buffers.lastReply();
            send(last, last.length);
        }
    }

    public boolean isLeaving() {
        return leaving;
    }

    public boolean hasSentAll() {
        return waiting.isEmpty() && out == sent;
    }

    /// Copies the message that a receive of `lengthBytes` with work-request id `id` has brought, and posts the receive again.
    public void receive(long id, int lengthBytes, byte[] into) {
        int slot = (int) id & SLOT_MASK;
        buffers.copyReceived(slot, lengthBytes, into);
        if (repost(slot) != PostStatus.POSTED) {
            fail();
        } else if (++receivedSinceFlush == ControlBuffers.FIRST_RECEIVES / 2) {
            grow();
        }
    }

    /// Notes a request of `asker`, and returns whether it is to be carried out. One that was sent again gets its first answer.
    public boolean isNew(NodeSession asker, long requestId) {
        SessionReplies.Seen seen = asker.replies.see(requestId);
        if (seen == SessionReplies.Seen.ANSWERED) {
            asker.replies.sendAgain(requestId, this);
        } else if (seen == SessionReplies.Seen.TOO_MANY) {
            fail();
        }
        return seen == SessionReplies.Seen.NEW;
    }

    private void grow() {
        try {
            buffers.grow();
            postNewReceives();
        } catch (RdmaException | OutOfMemoryError _) {
            fail();
        }
    }

    private PostStatus repost(int slot) {
        return buffers.postReceive(queuePair, serial << SLOT_BITS | slot, slot);
    }

    /// Sends an answer with the next [#flush].
    public void send(long requestId, Reply reply) {
        judge(reply);
        encoder.any(requestId, reply);
        send(encoder.bytes(), encoder.length());
    }

    /// Holds back this reply and the following ones for a while, if it shows that the client keeps misbehaving.
    void judge(Reply reply) {
        throttle.judge(reply, resume);
    }

    void send(byte[] reply, int length) {
        if (failed) {
            return;
        }
        if (sent - out == SENDS) {
            waiting.add(Arrays.copyOf(reply, length));
            if (waiting.size() > WAITING_MAX) {
                // A client that asks, and does not take the answers.
                fail();
            }
            return;
        }
        touch();
        if (batch.size() > 0) {
            endLast(false);
        }
        int index = (int) (sent++ % SENDS);
        try {
            buffers.send(batch, serial << SLOT_BITS | (ControlCodec.RECEIVES + index), index, reply, length);
        } catch (RdmaException | OutOfMemoryError _) {
            fail();
        }
    }

    /// Decides whether the answer added last completes.
    private void endLast(boolean mustComplete) {
        if (!mustComplete && sent % STRIDE != 0) {
            batch.unsignalled();
        }
    }

    /// Rings the doorbell for what was sent.
    public void flush() {
        touched = false;
        receivedSinceFlush = 0;
        if (!failed && batch.size() > 0 && (leaving || !throttle.isHolding())) {
            endLast(leaving);
            failed = batch.post() != PostStatus.POSTED;
        }
    }

    /// The send with work-request id `id` is out, and all before it.
    public void sent(long id) {
        long slot = ((int) id & SLOT_MASK) - ControlCodec.RECEIVES;
        out += Math.floorMod(slot - out, SENDS) + 1;
        if (leaving) {
            touch();
        }
        while (sent - out < SENDS && !waiting.isEmpty()) {
            byte[] next = waiting.removeFirst();
            send(next, next.length);
        }
    }

    /// Frees it, on any thread; it has failed, or was never used.
    @Override
    public void close() {
        queuePair.close();
        buffers.close();
    }
}
