package io.leasehold.replication.stream;

import io.leasehold.rdma.internal.stream.ByteStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.nio.channels.CancelledKeyException;
import java.nio.channels.ClosedSelectorException;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Queue;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// One end of a stream whose ends take turns to send a message: `length:u32 byte*`, big-endian. One thread receives, and any may send and
/// close. It never polls, since a response usually waits for a disk.
final class MessageStream implements AutoCloseable {

    /// Twice the longest append.
    static final int MESSAGE_BYTES_MAX = 4 << 20;

    private static final System.Logger LOG = System.getLogger(MessageStream.class.getName());
    private static final int USUAL_BYTES = 32 << 10;
    /// The buffer grows by this factor with what arrives, so that a length alone takes no memory.
    private static final int GROWTH = 32;

    private final ByteStream stream;
    private final LongSupplier clock;
    private final Selector selector;
    private final ByteBuffer usual = ByteBuffer.allocate(USUAL_BYTES);
    private @Nullable SelectionKey key;
    // Guarded by this.
    /// A message that is too long for the usual buffer gets one of its own, without its length.
    private ByteBuffer in = usual;
    /// That of such a message, or 0.
    private int longBytes;
    private final Queue<ByteBuffer> unsent = new ArrayDeque<>(2);

    /// Takes over a stream over TCP, and closes it if this fails.
    MessageStream(ByteStream stream, LongSupplier clock) throws IOException {
        this.stream = stream;
        this.clock = clock;
        try {
            selector = Selector.open();
        } catch (IOException e) {
            stream.close();
            throw e;
        }
    }

    /// Writes what the stream takes at once, and leaves the rest to [#receive]. The message must not change meanwhile.
    synchronized void send(byte[] message) throws IOException {
        if (!unsent.isEmpty()) {
            throw new ProtocolException("a message before it had read the last one");
        }
        int head = Math.min(message.length, USUAL_BYTES - Integer.BYTES);
        unsent.add(ByteBuffer.allocate(Integer.BYTES + head).putInt(message.length).put(message, 0, head).flip());
        if (head < message.length) {
            unsent.add(ByteBuffer.wrap(message, head, message.length - head));
        }
        if (!flush()) {
            selector.wakeup();
        }
    }

    private synchronized boolean flush() throws IOException {
        for (ByteBuffer part = unsent.peek(); part != null; part = unsent.peek()) {
            stream.write(part);
            if (part.hasRemaining()) {
                return false;
            }
            unsent.remove();
        }
        return true;
    }

    /// Waits for the next message, and keeps the interrupt status. After a failure the stream is of no use.
    byte[] receive(long deadlineNanos) throws IOException {
        boolean wasInterrupted = false;
        try {
            while (true) {
                long leftNanos = deadlineNanos - clock.getAsLong();
                int operations = stream.prepareWait(true, !flush());
                if (operations != 0 && leftNanos > 0) {
                    wasInterrupted |= Thread.interrupted();
                    key = key == null ? stream.channel().register(selector, operations) : key.interestOps(operations);
                    selector.select(_ -> { }, Math.ceilDiv(leftNanos, 1_000_000));
                }
                byte[] message = read();
                if (message != null) {
                    return message;
                }
                if (leftNanos <= 0) {
                    throw new SocketTimeoutException("its timeout passed");
                }
            }
        } catch (ClosedSelectorException | CancelledKeyException e) {
            throw new IOException("the stream was closed", e);
        } finally {
            if (wasInterrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private synchronized byte @Nullable [] read() throws IOException {
        while (stream.read(in) > 0) {
            byte[] message = longBytes == 0 ? takeShort() : takeLong();
            if (message != null) {
                return message;
            }
        }
        return null;
    }

    private byte @Nullable [] takeShort() throws ProtocolException {
        if (in.position() < Integer.BYTES) {
            return null;
        }
        int length = in.getInt(0);
        if (length < 0 || length > MESSAGE_BYTES_MAX || in.position() > Integer.BYTES + length) {
            throw new ProtocolException(in.position() + " bytes for a message of " + Integer.toUnsignedString(length));
        }
        if (in.position() == Integer.BYTES + length) {
            byte[] message = Arrays.copyOfRange(in.array(), Integer.BYTES, in.position());
            in.clear();
            return message;
        }
        if (!in.hasRemaining()) {
            longBytes = length;
            grow(Integer.BYTES);
        }
        return null;
    }

    private byte @Nullable [] takeLong() {
        if (in.position() == longBytes) {
            byte[] message = in.array();
            in = usual.clear();
            longBytes = 0;
            return message;
        }
        if (!in.hasRemaining()) {
            grow(0);
        }
        return null;
    }

    private void grow(int skipped) {
        in = ByteBuffer.allocate(Math.min(GROWTH * in.capacity(), longBytes)).put(in.flip().position(skipped));
    }

    /// Whether the peer has neither closed its end nor sent anything. No message may be due.
    synchronized boolean isQuiet() {
        try {
            return stream.read(in) == 0;
        } catch (IOException _) {
            return false;
        }
    }

    @Override
    public synchronized void close() {
        try (stream) {
            selector.close();
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "closing a stream failed: {0}", e.getMessage());
        }
    }
}
