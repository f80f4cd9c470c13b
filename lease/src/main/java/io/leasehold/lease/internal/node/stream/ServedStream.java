package io.leasehold.lease.internal.node.stream;

import io.leasehold.lease.internal.ledger.Budget;
import io.leasehold.lease.internal.ledger.Charge;
import io.leasehold.lease.internal.ledger.Purpose;
import io.leasehold.lease.internal.node.call.SessionEngines;
import io.leasehold.lease.internal.protocol.StreamFrames;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.NoInline;
import io.leasehold.rdma.internal.stream.ByteStream;
import java.io.IOException;
import java.net.ProtocolException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// The node's end of one session's stream. Only the thread of its [StreamLoop] uses it.
///
/// A turn reads once, runs the requests that have come, and writes once. It reads nothing while responses are unsent, so a client that
/// does not read costs the node only these two buffers.
final class ServedStream {
    private static final int USUAL_BYTES = 4 << 10;
    /// A turn ends after so many bytes of responses or so much time, and leaves the other requests to the next.
    private static final int TURN_BYTES = 64 << 10;
    private static final long TURN_NANOS = 500_000;

    final ByteStream stream;
    private final SessionEngines tenant;
    private final LongSupplier clock;
    private final Consumer<ServedStream> onDecided;
    private final GrowingBuffer in = new GrowingBuffer(USUAL_BYTES);
    private final GrowingBuffer out = new GrowingBuffer(USUAL_BYTES);
    private final Charge buffers;
    private boolean awaitsAdmission;
    /// Whether the control thread has decided about the first request.
    private boolean isDecided;
    private boolean hasRequest;
    // The loop keeps these.
    @Nullable SelectionKey key;
    boolean isAwake;
    long busyNanos;

    /// Creates the end.
    ///
    /// @param onDecided has the loop call [#resume()]; it runs on the control thread
    ServedStream(ByteStream stream, SessionEngines tenant, LongSupplier clock, Consumer<ServedStream> onDecided) {
        this.stream = stream;
        this.tenant = tenant;
        this.clock = clock;
        this.onDecided = onDecided;
        buffers = tenant.payer().charge(Purpose.CALLS, "");
    }

    /// Returns whether it has done anything.
    boolean turn() throws IOException {
        boolean hasWritten = isWriting() && NoInline.test(ServedStream::write, this);
        if (isWriting() || awaitsAdmission || (!hasRequest && !NoInline.test(ServedStream::read, this))) {
            return hasWritten;
        }
        serveRequests();
        boolean _ = isWriting() && NoInline.test(ServedStream::write, this);
        chargeBuffers();
        return true;
    }

    /// The session's own charge covers those of the usual size.
    private void chargeBuffers() {
        Budget budget = tenant.payer().budget();
        long bytes = budget.arrayBytes(in.bytes().capacity()) + budget.arrayBytes(out.bytes().capacity())
                - 2 * budget.arrayBytes(USUAL_BYTES);
        if (bytes != buffers.bytes()) {
            buffers.set(bytes);
        }
    }

    private boolean read() throws IOException {
        ByteBuffer bytes = in.bytes();
        int count = stream.read(bytes);
        if (!bytes.hasRemaining() && bytes.capacity() < TURN_BYTES) {
            in.room(bytes.capacity());
        }
        return count > 0;
    }

    private void serveRequests() throws ProtocolException {
        ByteBuffer requests = in.bytes().flip();
        int end = requests.limit();
        int start = 0;
        long firstNanos = 0;
        int frameBytes = frameBytes(requests, start);
        for (int served = 0; start + frameBytes <= end && out.bytes().position() < TURN_BYTES; served++) {
            // A lone request needs no clock.
            if (served == 1) {
                firstNanos = clock.getAsLong();
            } else if (served > 1 && clock.getAsLong() - firstNanos > TURN_NANOS) {
                break;
            }
            requests.position(start + Integer.BYTES).limit(start + frameBytes);
            boolean isServed = NoInline.test(ServedStream::serve, this);
            requests.limit(end);
            if (!isServed) {
                break;
            }
            start += frameBytes;
            frameBytes = frameBytes(requests, start);
        }
        hasRequest = start + frameBytes <= end;
        requests.position(start).compact();
        in.room(frameBytes - requests.position());
    }

    /// The length of the frame at `start`, or the least that it can be.
    private static int frameBytes(ByteBuffer requests, int start) throws ProtocolException {
        int length = requests.limit() - start < Integer.BYTES ? 0 : requests.getInt(start);
        if (length < 0 || length > StreamFrames.REQUEST_BYTES_MAX) {
            throw new ProtocolException("a request of " + Integer.toUnsignedString(length) + " bytes");
        }
        return StreamFrames.REQUEST_HEADER_BYTES + length;
    }

    /// Serves what is left of a frame behind its length, and returns false if that has to wait for the control thread.
    private boolean serve() {
        ByteBuffer request = in.bytes();
        long allocation = request.getLong();
        int start = out.bytes().position();
        out.room(StreamFrames.RESPONSE_HEADER_BYTES).putInt(0);
        if (!tenant.serve(allocation, request, true, out) && !isDecided) {
            out.bytes().position(start);
            awaitsAdmission = true;
            tenant.admit(allocation, () -> onDecided.accept(this));
            return false;
        }
        isDecided = false;
        out.bytes().putInt(start, out.bytes().position() - start - StreamFrames.RESPONSE_HEADER_BYTES);
        return true;
    }

    void resume() {
        awaitsAdmission = false;
        isDecided = true;
    }

    private boolean write() throws IOException {
        int count = stream.write(out.bytes().flip());
        out.bytes().compact();
        if (buffers.bytes() > 0 && !tenant.payer().mayBuffer(buffers.bytes())) {
            shrink();
        }
        return count > 0;
    }

    private boolean isWriting() {
        return out.bytes().position() > 0;
    }

    /// Has the selector watch the stream, unless there is something to do now.
    boolean trySleep(SelectionKey watched) {
        int operations = 0;
        if (isWriting() || !awaitsAdmission) {
            operations = hasRequest && !isWriting() ? 0 : stream.prepareWait(!isWriting(), isWriting());
            if (operations == 0) {
                return false;
            }
        }
        watched.interestOps(operations);
        return true;
    }

    /// Gives up buffers that have grown.
    void shrink() {
        in.shrink();
        out.shrink();
        chargeBuffers();
    }

    void releaseBuffers() {
        buffers.close();
    }
}
