package io.leasehold.rdma.internal.tls;

import java.io.EOFException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import javax.net.ssl.SSLEngineResult.Status;
import javax.net.ssl.SSLException;

/// The TLS records of one connection, which may block or not. A reader and a writer can work at the same time. Thread-safe.
///
/// It sends no `close_notify`. The protocols above frame their messages, and treat any end of a connection alike.
final class TlsRecords {
    /// Reads or writes as a channel does.
    interface Transfer {
        int move(ByteBuffer bytes) throws IOException;
    }

    private final SSLEngine engine;
    private final ReentrantLock reading = new ReentrantLock();
    private final ReentrantLock writing = new ReentrantLock();
    // What has yet to be consumed lies between position and limit. The JDK's ciphers are fastest on arrays.
    private final ByteBuffer received;
    private final ByteBuffer decrypted;
    private final ByteBuffer encrypted;
    /// How many bytes of the writer's the record in `encrypted` stands for.
    private int unreported;
    private volatile boolean mayHaveMore;

    /// @param head what has been read from the connection already
    TlsRecords(SSLEngine engine, byte[] head) {
        this.engine = engine;
        received = ByteBuffer.allocate(engine.getSession().getPacketBufferSize()).put(head).flip();
        decrypted = ByteBuffer.allocate(engine.getSession().getApplicationBufferSize()).flip();
        encrypted = ByteBuffer.allocate(engine.getSession().getPacketBufferSize()).flip();
    }

    /// Runs the handshake on a connection that blocks, before any other use.
    void handshake(Transfer source, Transfer sink) throws IOException {
        engine.beginHandshake();
        try {
            while (engine.getHandshakeStatus() != HandshakeStatus.NOT_HANDSHAKING) {
                if (engine.getHandshakeStatus() == HandshakeStatus.NEED_WRAP) {
                    wrap(ByteBuffer.allocate(0));
                    flush(sink);
                } else if (!unwrap() && fill(source) < 0) {
                    throw new EOFException("the peer closed the connection during the TLS handshake");
                }
            }
        } catch (SSLException e) {
            sendAlert(sink, e);
            throw e;
        }
    }

    private void sendAlert(Transfer sink, SSLException cause) {
        try {
            engine.wrap(ByteBuffer.allocate(0), encrypted.clear());
            encrypted.flip();
            flush(sink);
        } catch (IOException e) {
            cause.addSuppressed(e);
        }
    }

    /// Reads as a channel does. It uses `source` only while it has nothing to return.
    int read(ByteBuffer into, Transfer source) throws IOException {
        reading.lock();
        try {
            int start = into.position();
            while (into.hasRemaining()) {
                if (decrypted.hasRemaining()) {
                    int count = Math.min(decrypted.remaining(), into.remaining());
                    into.put(decrypted.array(), decrypted.position(), count);
                    decrypted.position(decrypted.position() + count);
                } else if (!unwrap()) {
                    int count = into.position() > start ? 0 : fill(source);
                    if (count < 0) {
                        return count;
                    }
                    if (count == 0) {
                        break;
                    }
                }
            }
            mayHaveMore = !into.hasRemaining();
            return into.position() - start;
        } finally {
            reading.unlock();
        }
    }

    /// Whether a read may return bytes that the connection no longer shows to a selector.
    boolean mayHaveMore() {
        return mayHaveMore;
    }

    private int fill(Transfer source) throws IOException {
        if (received.remaining() == received.capacity()) {
            throw new SSLException("the peer sent a record that is too long");
        }
        try {
            return source.move(received.compact());
        } finally {
            received.flip();
        }
    }

    /// Returns false if no whole record has arrived.
    private boolean unwrap() throws IOException {
        if (!received.hasRemaining()) {
            return false;
        }
        try {
            return completed(engine.unwrap(received, decrypted.compact())).getStatus() == Status.OK;
        } finally {
            decrypted.flip();
        }
    }

    /// Writes as a channel does. Bytes count as written only when their whole record is, so a caller that has been left with bytes must
    /// offer the same ones again. In return, nothing waits here that the caller does not know of.
    int write(ByteBuffer from, Transfer sink) throws IOException {
        writing.lock();
        try {
            int start = from.position();
            while (flush(sink)) {
                from.position(from.position() + unreported);
                unreported = 0;
                if (!from.hasRemaining()) {
                    break;
                }
                unreported = wrap(from.duplicate()).bytesConsumed();
            }
            return from.position() - start;
        } finally {
            writing.unlock();
        }
    }

    private SSLEngineResult wrap(ByteBuffer from) throws IOException {
        try {
            return completed(engine.wrap(from, encrypted.clear()));
        } finally {
            encrypted.flip();
        }
    }

    private boolean flush(Transfer sink) throws IOException {
        if (encrypted.hasRemaining()) {
            sink.move(encrypted);
        }
        return !encrypted.hasRemaining();
    }

    private SSLEngineResult completed(SSLEngineResult result) throws IOException {
        if (result.getStatus() == Status.CLOSED) {
            throw new EOFException("the peer has ended its TLS session");
        }
        if (result.getStatus() == Status.BUFFER_OVERFLOW) {
            throw new SSLException("the peer sent more than a record may hold");
        }
        if (result.getHandshakeStatus() == HandshakeStatus.NEED_TASK) {
            for (Runnable task = engine.getDelegatedTask(); task != null; task = engine.getDelegatedTask()) {
                task.run();
            }
        }
        return result;
    }
}
