package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.internal.protocol.StreamFrames;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.rdma.internal.stream.ByteStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import org.jspecify.annotations.Nullable;

/// The client's end of one stream, with its frames. One thread may send while another receives.
final class StreamLine {
    private static final System.Logger LOG = System.getLogger(StreamLine.class.getName());
    private static final int USUAL_BYTES = 16 << 10;

    private final ByteStream stream;
    private final Selector selector;
    private final SelectionKey key;
    /// Being filled, from its position on.
    private ByteBuffer out = ByteBuffer.allocate(USUAL_BYTES);
    /// What has yet to be taken lies between position and limit.
    private ByteBuffer in = ByteBuffer.allocate(USUAL_BYTES).flip();
    private volatile boolean hasUnsent;

    /// Takes over the stream, and closes it if this fails.
    StreamLine(ByteStream stream) throws IOException {
        this.stream = stream;
        Selector opened = null;
        try {
            opened = Selector.open();
            key = stream.channel().register(opened, SelectionKey.OP_READ);
            selector = opened;
        } catch (IOException e) {
            try (stream; Selector _ = opened) {
                throw e;
            }
        }
    }

    boolean isShared() {
        return stream.isShared();
    }

    /// Whether [#append] should wait for a [#send].
    boolean isFull() {
        return out.position() >= USUAL_BYTES;
    }

    void append(long allocation, byte[] request) {
        int bytes = StreamFrames.REQUEST_HEADER_BYTES + request.length;
        if (out.remaining() < bytes) {
            out = ByteBuffer.allocate(USUAL_BYTES + bytes).put(out.flip());
        }
        out.putInt(request.length).putLong(allocation).put(request);
    }

    /// Writes what the stream takes, and returns whether that was anything.
    boolean send() throws IOException {
        if (out.position() == 0) {
            return false;
        }
        try {
            return stream.write(out.flip()) > 0;
        } finally {
            boolean hasRest = out.compact().position() > 0;
            if (hasRest != hasUnsent) {
                hasUnsent = hasRest;
            }
        }
    }

    boolean hasUnsent() {
        return hasUnsent;
    }

    /// Reads once, and returns whether anything has come. The caller has taken all whole responses.
    boolean receive() throws IOException {
        try {
            return stream.read(in.hasRemaining() ? in.compact() : in.clear()) > 0;
        } finally {
            in.flip();
        }
    }

    /// Takes the next response, if all of it has come.
    byte @Nullable [] next() throws ProtocolException {
        if (in.remaining() < StreamFrames.RESPONSE_HEADER_BYTES) {
            return null;
        }
        int length = in.getInt(in.position());
        if (length < 0 || length > StreamFrames.RESPONSE_BYTES_MAX) {
            throw new ProtocolException("the node announced a response of " + Integer.toUnsignedString(length) + " bytes");
        }
        int frameBytes = StreamFrames.RESPONSE_HEADER_BYTES + length;
        if (in.remaining() < frameBytes) {
            in = in.capacity() < frameBytes ? ByteBuffer.allocate(USUAL_BYTES + frameBytes).put(in).flip() : in;
            return null;
        }
        byte[] response = new byte[length];
        in.position(in.position() + StreamFrames.RESPONSE_HEADER_BYTES).get(response);
        return response;
    }

    /// Throws if the node has closed its end. No response may be due.
    void check() throws IOException {
        stream.endWait();
        if (NoInline.test(StreamLine::receive, this)) {
            throw new ProtocolException("the node sent bytes that nobody had asked for");
        }
    }

    /// Waits until the stream may be ready, or for [#wake()]. It keeps the interrupt status.
    void await(long nanos) throws IOException {
        int operations = stream.prepareWait(true, hasUnsent);
        if (operations != 0) {
            boolean wasInterrupted = Thread.interrupted();
            try {
                key.interestOps(operations);
                long millis = Math.ceilDiv(nanos, 1_000_000);
                boolean _ = NoInline.<Selector, IOException>test(own -> own.select(_ -> { }, millis) > 0, selector);
            } finally {
                if (wasInterrupted) {
                    Thread.currentThread().interrupt();
                }
            }
            stream.endWait();
        }
    }

    /// Any thread may call it at any time.
    void wake() {
        selector.wakeup();
    }

    /// No thread may be sending or receiving.
    void close() {
        try (stream) {
            selector.close();
        } catch (IOException e) {
            LOG.log(System.Logger.Level.DEBUG, "closing a stream failed: {0}", e.getMessage());
        }
    }
}
