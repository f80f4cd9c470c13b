package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.internal.stream.ByteStream;
import io.leasehold.rdma.internal.tls.TlsChannel;
import java.io.EOFException;
import java.io.IOException;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import jdk.net.ExtendedSocketOptions;

/// A stream over a TCP connection, with or without TLS.
final class SocketStream implements ByteStream {
    /// Nothing else travels on an idle stream, and a firewall that forgets it would stall the next call.
    private static final int KEEP_ALIVE_SECONDS = 30;

    private final SocketChannel socket;
    private final Mischief mischief;

    SocketStream(SocketChannel socket, Mischief mischief) throws IOException {
        this.socket = socket;
        this.mischief = mischief;
        socket.configureBlocking(false);
        SocketChannel plain = TlsChannel.plainOf(socket).setOption(StandardSocketOptions.SO_KEEPALIVE, true);
        if (plain.supportedOptions().contains(ExtendedSocketOptions.TCP_KEEPIDLE)) {
            plain.setOption(ExtendedSocketOptions.TCP_KEEPIDLE, KEEP_ALIVE_SECONDS);
        }
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        int count = socket.read(into);
        if (count < 0) {
            throw new EOFException("the peer closed the connection");
        }
        if (count > 0 && mischief.breaks()) {
            throw new IOException("the hostile fabric broke the connection");
        }
        return count;
    }

    @Override
    public int write(ByteBuffer from) throws IOException {
        return socket.write(from);
    }

    @Override
    public boolean isShared() {
        return false;
    }

    @Override
    public SelectableChannel channel() {
        return TlsChannel.plainOf(socket);
    }

    @Override
    public int prepareWait(boolean reads, boolean writes) {
        if (reads && TlsChannel.hasBufferedInput(socket)) {
            return 0;
        }
        return (reads ? SelectionKey.OP_READ : 0) | (writes ? SelectionKey.OP_WRITE : 0);
    }

    @Override
    public void endWait() {
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
