package io.leasehold.attack;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.ByteBuffer;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLEngineResult.HandshakeStatus;
import org.jspecify.annotations.Nullable;

/// A socket that is connected to nothing. Its peer runs on the reader's thread: it sends given bytes, and then ends the connection.
final class ScriptedPeer extends Socket {
    private static final int BUFFER_BYTES = 1 << 16;

    private final @Nullable SSLEngine engine;
    private final ByteBuffer script;
    private final ByteBuffer heard = ByteBuffer.allocate(BUFFER_BYTES);
    private final ByteBuffer said = ByteBuffer.allocate(BUFFER_BYTES).flip();

    /// @param engine runs the peer's handshake and encrypts the script; `null` to send the script as it is
    ScriptedPeer(@Nullable SSLEngine engine, byte[] script) throws IOException {
        this.engine = engine;
        this.script = ByteBuffer.wrap(script);
        if (engine != null) {
            engine.beginHandshake();
        }
    }

    /// The next bytes from the peer; none if it has no more to say.
    private ByteBuffer next() throws IOException {
        if (engine == null) {
            return script;
        }
        while (!said.hasRemaining()) {
            HandshakeStatus status = engine.getHandshakeStatus();
            if (status == HandshakeStatus.NEED_TASK) {
                engine.getDelegatedTask().run();
            } else if (status == HandshakeStatus.NEED_WRAP || (status == HandshakeStatus.NOT_HANDSHAKING && script.hasRemaining())) {
                engine.wrap(script, said.clear());
                said.flip();
            } else if (status == HandshakeStatus.NEED_UNWRAP && heard.position() > 0) {
                engine.unwrap(heard.flip(), ByteBuffer.allocate(BUFFER_BYTES));
                heard.compact();
            } else {
                break;
            }
        }
        return said;
    }

    @Override
    public InputStream getInputStream() {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                ByteBuffer next = next();
                return next.hasRemaining() ? Byte.toUnsignedInt(next.get()) : -1;
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                ByteBuffer next = next();
                int count = Math.min(length, next.remaining());
                next.get(bytes, offset, count);
                return count == 0 && length > 0 ? -1 : count;
            }
        };
    }

    @Override
    public OutputStream getOutputStream() {
        return new OutputStream() {
            @Override
            public void write(int one) {
                heard.put((byte) one);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) {
                heard.put(bytes, offset, length);
            }
        };
    }

    @Override
    public void setSoTimeout(int millis) {
        // No read waits.
    }

    @Override
    public void shutdownOutput() {
        // The peer ends by its script alone.
    }
}
