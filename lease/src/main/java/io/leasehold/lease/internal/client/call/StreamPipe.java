package io.leasehold.lease.internal.client.call;

import io.leasehold.lease.internal.call.CallConnection;
import io.leasehold.lease.internal.call.FrameStream;
import io.leasehold.lease.internal.call.Outbox;
import io.leasehold.lease.internal.protocol.CallCodec;
import io.leasehold.lease.internal.protocol.MalformedMessageException;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.rdma.internal.stream.ByteStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;

/// Carries calls on a byte stream, over TCP or shared memory.
final class StreamPipe implements Pipe {

    private final ByteStream stream;
    private final FrameStream frames;
    private final Selector selector;
    private final SelectionKey key;
    private volatile boolean needsRoom;

    /// Takes over the stream, and closes it if this fails.
    StreamPipe(ByteStream stream) throws IOException {
        this.stream = stream;
        frames = new FrameStream(stream);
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

    @Override
    public boolean receive(CallConnection.Receiver receiver) throws IOException, MalformedMessageException {
        if (!NoInline.test(FrameStream::read, frames)) {
            return false;
        }
        ByteBuffer bytes = frames.in().bytes().flip();
        while (CallCodec.missingBytes(bytes) <= 0) {
            receiver.receive(CallCodec.decodeFrame(bytes));
        }
        frames.keepRest();
        return true;
    }

    @Override
    public boolean send(Outbox outbox) throws IOException {
        boolean hasWritten = frames.write(outbox);
        boolean hasRest = frames.isWriting() || !outbox.isEmpty();
        if (hasRest != needsRoom) {
            needsRoom = hasRest;
        }
        return hasWritten;
    }

    @Override
    public boolean needsRoom() {
        return needsRoom;
    }

    @Override
    public boolean isSocket() {
        return !stream.isShared();
    }

    @Override
    public boolean isQueuePair() {
        return false;
    }

    @Override
    public void checkPeer() throws IOException {
        stream.endWait();
    }

    @Override
    public void await(long nanos) throws IOException {
        int operations = stream.prepareWait(true, needsRoom);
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

    @Override
    public void wake() {
        selector.wakeup();
    }

    @Override
    public void close() throws IOException {
        try (stream) {
            selector.close();
        }
    }
}
