package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.internal.stream.ByteStream;
import io.leasehold.rdma.internal.tls.TlsChannel;
import java.io.EOFException;
import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.channels.SelectableChannel;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;

/// A stream through the two rings of a [RingFile], which hold plain bytes instead of frames.
///
/// ```
///  counters      0   head: bytes ever read, written by the receiver
///              128   tail: bytes ever written, written by the sender
///              256   1 while the receiver waits for bytes
///              384   1 while the sender waits for room
/// ```
/// An end that waits sets its word and then checks the counters; the other end moves a counter and then checks that word. It wakes the
/// waiter with one byte on the TCP connection, so one selector serves both kinds of stream. The peer can write anything into the file, so
/// each of its counters is read once and validated.
final class RingStream implements ByteStream {
    static final int TAIL_AT = 128;
    private static final int AWAITS_BYTES_AT = 256;
    private static final int AWAITS_ROOM_AT = 384;
    private static final int MASK = RingFile.RING_BYTES - 1;

    private final SocketChannel socket;
    private final RingFile file;
    private final Mischief mischief;
    private final ByteBuffer incoming;
    private final ByteBuffer outgoing;
    private final long in;
    private final long out;
    private final ByteBuffer signals = ByteBuffer.allocate(256);
    // The reading and the writing thread have one each.
    private final ByteBuffer roomSignal = ByteBuffer.allocate(1);
    private final ByteBuffer bytesSignal = ByteBuffer.allocate(1);
    private long readBytes;
    private long writtenBytes;
    /// How much the peer had read when this end last lacked room.
    private long takenBytes;

    RingStream(SocketChannel socket, RingFile file, Mischief mischief) throws IOException {
        this.socket = TlsChannel.plainOf(socket);
        this.file = file;
        this.mischief = mischief;
        incoming = file.bytes(false);
        outgoing = file.bytes(true);
        in = file.counters(false);
        out = file.counters(true);
        socket.configureBlocking(false);
    }

    @Override
    public int read(ByteBuffer into) throws IOException {
        int count = Math.min(between(readBytes, NativeMemory.getLongAcquire(in + TAIL_AT)), into.remaining());
        if (count == 0) {
            return 0;
        }
        if (mischief.breaks()) {
            throw new IOException("the hostile fabric broke the connection");
        }
        int at = (int) readBytes & MASK;
        int first = Math.min(count, RingFile.RING_BYTES - at);
        into.put(into.position(), incoming, at, first);
        if (first < count) {
            into.put(into.position() + first, incoming, 0, count - first);
        }
        into.position(into.position() + count);
        readBytes += count;
        publish(in + RingFile.HEAD_AT, readBytes, in + AWAITS_ROOM_AT, roomSignal);
        return count;
    }

    @Override
    public int write(ByteBuffer from) throws IOException {
        if (RingFile.RING_BYTES - (writtenBytes - takenBytes) < from.remaining()) {
            takenBytes = writtenBytes - between(NativeMemory.getLongAcquire(out + RingFile.HEAD_AT), writtenBytes);
        }
        int count = (int) Math.min(RingFile.RING_BYTES - (writtenBytes - takenBytes), from.remaining());
        if (count == 0) {
            return 0;
        }
        int at = (int) writtenBytes & MASK;
        int first = Math.min(count, RingFile.RING_BYTES - at);
        outgoing.put(at, from, from.position(), first);
        if (first < count) {
            outgoing.put(0, from, from.position() + first, count - first);
        }
        from.position(from.position() + count);
        writtenBytes += count;
        publish(out + TAIL_AT, writtenBytes, out + AWAITS_BYTES_AT, bytesSignal);
        return count;
    }

    private static int between(long head, long tail) throws ProtocolViolation {
        if (tail - head < 0 || tail - head > RingFile.RING_BYTES) {
            throw new ProtocolViolation("a ring with " + (tail - head) + " bytes in it");
        }
        return (int) (tail - head);
    }

    private void publish(long counter, long bytes, long waiter, ByteBuffer signal) throws IOException {
        NativeMemory.putLongRelease(counter, bytes);
        VarHandle.fullFence();
        if (NativeMemory.getLongAcquire(waiter) != 0) {
            NativeMemory.putLongRelease(waiter, 0);
            // If the socket is full, the peer has signals enough.
            socket.write(signal.clear());
        }
    }

    @Override
    public boolean isShared() {
        return true;
    }

    @Override
    public SelectableChannel channel() {
        return socket;
    }

    @Override
    public int prepareWait(boolean reads, boolean writes) {
        NativeMemory.putLongRelease(in + AWAITS_BYTES_AT, reads ? 1 : 0);
        NativeMemory.putLongRelease(out + AWAITS_ROOM_AT, writes ? 1 : 0);
        VarHandle.fullFence();
        boolean isReady = (reads && NativeMemory.getLongAcquire(in + TAIL_AT) != readBytes)
                || (writes && writtenBytes - NativeMemory.getLongAcquire(out + RingFile.HEAD_AT) != RingFile.RING_BYTES);
        return isReady ? 0 : SelectionKey.OP_READ;
    }

    @Override
    public void endWait() throws IOException {
        if (socket.read(signals.clear()) < 0) {
            throw new EOFException("the peer closed the connection");
        }
    }

    @Override
    public void close() throws IOException {
        try (file) {
            socket.close();
        }
    }
}
