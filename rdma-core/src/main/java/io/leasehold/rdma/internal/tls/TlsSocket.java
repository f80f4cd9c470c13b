package io.leasehold.rdma.internal.tls;

import io.leasehold.rdma.internal.NicClock;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketException;
import java.net.SocketOption;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// The blocking view of a TLS connection, as far as connection set-up uses a socket. Unlike an `SSLSocket`, it can go on as a
/// [TlsChannel], and its timeout covers a whole read, so a peer cannot prolong that by sending single bytes.
public final class TlsSocket extends Socket {
    private static final long NEVER = Long.MAX_VALUE;

    private final Socket plain;
    private final TlsRecords records;
    private volatile int timeoutMillis;
    private volatile @Nullable String principal;
    private volatile BooleanSupplier admission = () -> true;

    TlsSocket(Socket plain, TlsRecords records) {
        this.plain = plain;
        this.records = records;
    }

    TlsRecords records() {
        return records;
    }

    void handshake(long deadlineNanos) throws IOException {
        records.handshake(into -> receive(into, deadlineNanos), this::send);
    }

    void authenticateAs(String name, BooleanSupplier isAdmitted) {
        principal = name;
        admission = isAdmitted;
    }

    /// Tests whether the peer's proof of its principal still holds.
    public BooleanSupplier admission() {
        return admission;
    }

    /// Who the peer has proved to be; empty if this end has dialled, or asks nobody for a proof.
    public Optional<String> principal() {
        return Optional.ofNullable(principal);
    }

    /// Reads at least a byte, or returns -1 at the end.
    int read(ByteBuffer into, long deadlineNanos) throws IOException {
        return records.read(into, bytes -> receive(bytes, deadlineNanos));
    }

    static void setDeadline(Socket socket, long deadlineNanos) throws IOException {
        int millis = deadlineNanos == NEVER ? 0 : NicClock.millisUntil(deadlineNanos);
        if (millis <= 0 && deadlineNanos != NEVER) {
            throw new SocketTimeoutException("no response in time");
        }
        socket.setSoTimeout(millis);
    }

    private int receive(ByteBuffer into, long deadlineNanos) throws IOException {
        setDeadline(plain, deadlineNanos);
        int count = plain.getInputStream().read(backing(into), into.position(), into.remaining());
        into.position(into.position() + Math.max(0, count));
        return count;
    }

    private int send(ByteBuffer from) throws IOException {
        int count = from.remaining();
        plain.getOutputStream().write(backing(from), from.position(), count);
        from.position(from.limit());
        return count;
    }

    @SuppressWarnings("ByteBufferBackingArray") // The records allocate their buffers, so each starts its array.
    private static byte[] backing(ByteBuffer buffer) {
        return buffer.array();
    }

    @Override
    public InputStream getInputStream() {
        return new InputStream() {
            @Override
            public int read() throws IOException {
                byte[] one = new byte[1];
                return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
            }

            @Override
            public int read(byte[] bytes, int offset, int length) throws IOException {
                long deadlineNanos = timeoutMillis == 0 ? NEVER : NicClock.nanos() + timeoutMillis * 1_000_000L;
                return TlsSocket.this.read(ByteBuffer.wrap(bytes, offset, length), deadlineNanos);
            }
        };
    }

    @Override
    public OutputStream getOutputStream() {
        return new OutputStream() {
            @Override
            public void write(int one) throws IOException {
                write(new byte[] {(byte) one}, 0, 1);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                records.write(ByteBuffer.wrap(bytes, offset, length), TlsSocket.this::send);
            }
        };
    }

    @Override
    public void setSoTimeout(int millis) {
        timeoutMillis = millis;
    }

    @Override
    public void setTcpNoDelay(boolean on) throws SocketException {
        plain.setTcpNoDelay(on);
    }

    @Override
    public void setKeepAlive(boolean on) throws SocketException {
        plain.setKeepAlive(on);
    }

    @Override
    public <T> Socket setOption(SocketOption<T> name, T value) throws IOException {
        plain.setOption(name, value);
        return this;
    }

    @Override
    public void close() throws IOException {
        plain.close();
    }
}
