package io.leasehold.attack;

import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketAddress;
import java.net.SocketOption;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.channels.spi.SelectorProvider;
import java.util.Set;

/// A connection on which certain bytes come in and then its end, without a network.
final class ReplayedChannel extends SocketChannel {
    private final Socket socket;

    ReplayedChannel(byte[] bytes) {
        super(SelectorProvider.provider());
        InputStream input = new ByteArrayInputStream(bytes);
        socket = new Socket() {
            @Override
            public InputStream getInputStream() {
                return input;
            }

            @Override
            public void setSoTimeout(int millis) {
                // What there is comes at once.
            }
        };
    }

    @Override
    public Socket socket() {
        return socket;
    }

    private static UnsupportedOperationException unused() {
        return new UnsupportedOperationException("a replayed connection can be read only");
    }

    @Override
    public SocketChannel bind(SocketAddress local) {
        throw unused();
    }

    @Override
    public <T> SocketChannel setOption(SocketOption<T> name, T value) {
        throw unused();
    }

    @Override
    public <T> T getOption(SocketOption<T> name) {
        throw unused();
    }

    @Override
    public Set<SocketOption<?>> supportedOptions() {
        return Set.of();
    }

    @Override
    public SocketChannel shutdownInput() {
        throw unused();
    }

    @Override
    public SocketChannel shutdownOutput() {
        throw unused();
    }

    @Override
    public boolean isConnected() {
        return true;
    }

    @Override
    public boolean isConnectionPending() {
        return false;
    }

    @Override
    public boolean connect(SocketAddress remote) {
        throw unused();
    }

    @Override
    public boolean finishConnect() {
        return true;
    }

    @Override
    public SocketAddress getRemoteAddress() {
        throw unused();
    }

    @Override
    public SocketAddress getLocalAddress() {
        throw unused();
    }

    @Override
    public int read(ByteBuffer into) {
        throw unused();
    }

    @Override
    public long read(ByteBuffer[] into, int offset, int length) {
        throw unused();
    }

    @Override
    public int write(ByteBuffer from) {
        throw unused();
    }

    @Override
    public long write(ByteBuffer[] from, int offset, int length) {
        throw unused();
    }

    @Override
    protected void implCloseSelectableChannel() {
        // There is nothing to close.
    }

    @Override
    protected void implConfigureBlocking(boolean block) {
        // It never blocks.
    }
}
