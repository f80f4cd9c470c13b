package io.leasehold.rdma.internal.tls;

import java.io.IOException;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.nio.ByteBuffer;
import java.nio.channels.AlreadyBoundException;
import java.nio.channels.AlreadyConnectedException;
import java.nio.channels.SocketChannel;
import java.util.Set;

/// Wraps a TLS connection as a socket channel. A selector accepts only the underlying channel from [#plainOf], and does not see the input
/// that [#hasBufferedInput] reports. After a partial write the caller must offer the remaining bytes again. Thread-safe.
public final class TlsChannel extends SocketChannel {
    private final SocketChannel plain;
    private final TlsSocket socket;
    private final TlsRecords records;
    private final TlsRecords.Transfer source;
    private final TlsRecords.Transfer sink;

    /// @param socket has run its handshake on the socket of `plain`
    public TlsChannel(SocketChannel plain, TlsSocket socket) {
        super(plain.provider());
        this.plain = plain;
        this.socket = socket;
        records = socket.records();
        source = plain::read;
        sink = plain::write;
    }

    /// The channel that carries `channel`, which may be that one itself.
    public static SocketChannel plainOf(SocketChannel channel) {
        return channel instanceof TlsChannel tls ? tls.plain : channel;
    }

    /// Whether reading `channel` may return bytes although no more arrive.
    public static boolean hasBufferedInput(SocketChannel channel) {
        return channel instanceof TlsChannel tls && tls.records.mayHaveMore();
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        return records.read(into, source);
    }

    @Override
    public long read(ByteBuffer[] into, int offset, int length) {
        throw new UnsupportedOperationException("the fabric reads into one buffer");
    }

    @Override
    public int write(ByteBuffer from) throws IOException {
        return records.write(from, sink);
    }

    @Override
    public long write(ByteBuffer[] from, int offset, int length) {
        throw new UnsupportedOperationException("the fabric writes from one buffer");
    }

    @Override
    public TlsSocket socket() {
        return socket;
    }

    @Override
    public <T> SocketChannel setOption(SocketOption<T> name, T value) throws IOException {
        plain.setOption(name, value);
        return this;
    }

    @Override
    public <T> T getOption(SocketOption<T> name) throws IOException {
        return plain.getOption(name);
    }

    @Override
    public Set<SocketOption<?>> supportedOptions() {
        return plain.supportedOptions();
    }

    @Override
    public SocketChannel shutdownInput() throws IOException {
        plain.shutdownInput();
        return this;
    }

    @Override
    public SocketChannel shutdownOutput() throws IOException {
        plain.shutdownOutput();
        return this;
    }

    @Override
    public SocketChannel bind(SocketAddress local) {
        throw new AlreadyBoundException();
    }

    @Override
    public boolean connect(SocketAddress remote) {
        throw new AlreadyConnectedException();
    }

    @Override
    public boolean finishConnect() {
        return true;
    }

    @Override
    public boolean isConnected() {
        return plain.isConnected();
    }

    @Override
    public boolean isConnectionPending() {
        return false;
    }

    @Override
    public SocketAddress getRemoteAddress() throws IOException {
        return plain.getRemoteAddress();
    }

    @Override
    public SocketAddress getLocalAddress() throws IOException {
        return plain.getLocalAddress();
    }

    @Override
    protected void implCloseSelectableChannel() throws IOException {
        plain.close();
    }

    @Override
    protected void implConfigureBlocking(boolean block) throws IOException {
        plain.configureBlocking(block);
    }
}
