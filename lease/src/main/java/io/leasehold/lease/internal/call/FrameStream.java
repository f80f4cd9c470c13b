package io.leasehold.lease.internal.call;

import io.leasehold.lease.internal.protocol.CallCodec;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.rdma.internal.stream.ByteStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.function.LongPredicate;

/// Buffers the frames of calls at one end of a byte stream. It never waits. Not thread-safe.
public final class FrameStream {

    /// The stream reads and writes at most so much at once, unless a frame is longer.
    public static final int BATCH_BYTES = 64 << 10;
    public static final int USUAL_BYTES = 4 << 10;

    private final ByteStream stream;
    private final GrowingBuffer in = new GrowingBuffer(USUAL_BYTES);
    private final GrowingBuffer out;

    public FrameStream(ByteStream stream) {
        this(stream, _ -> true);
    }

    /// @param mayGrow see [GrowingBuffer#tryRoom]
    public FrameStream(ByteStream stream, LongPredicate mayGrow) {
        this.stream = stream;
        out = new GrowingBuffer(USUAL_BYTES, mayGrow);
    }

    /// What has been read, up to the buffer's position. The caller flips it to take frames, and then calls [#keepRest].
    public GrowingBuffer in() {
        return in;
    }

    /// What has yet to be written, up to the buffer's position.
    public GrowingBuffer out() {
        return out;
    }

    /// Reads once, and returns whether anything has come.
    public boolean read() throws IOException {
        ByteBuffer bytes = in.bytes();
        int count = stream.read(bytes);
        if (!bytes.hasRemaining() && bytes.capacity() < BATCH_BYTES) {
            in.room(bytes.capacity());
        }
        return count > 0;
    }

    /// Makes the frames that have not been taken the beginning of what is read next, and returns whether one of them is whole.
    public boolean keepRest() {
        int missingBytes = CallCodec.missingBytes(in.bytes());
        in.bytes().compact();
        in.room(missingBytes);
        return missingBytes <= 0;
    }

    /// Writes once, and returns whether the stream has taken anything. It takes frames from `outbox` only when earlier ones are written.
    public boolean write(Outbox outbox) throws IOException {
        if (!isWriting() && !outbox.isEmpty()) {
            ByteBuffer bytes = out.room((int) Math.min(BATCH_BYTES, outbox.pendingBytes()));
            int end = outbox.fill(bytes.limit(Math.min(BATCH_BYTES, bytes.capacity())), 0);
            bytes.clear().position(end);
        }
        return isWriting() && NoInline.test(FrameStream::flush, this);
    }

    private boolean flush() throws IOException {
        int count = stream.write(out.bytes().flip());
        out.bytes().compact();
        return count > 0;
    }

    public boolean isWriting() {
        return out.bytes().position() > 0;
    }
}
