package io.leasehold.lease.internal.node.call;

import io.leasehold.lease.internal.call.Outbox;
import io.leasehold.lease.internal.ledger.Budget;
import io.leasehold.lease.internal.protocol.CallCodec;
import io.leasehold.lease.internal.protocol.CallFrame;
import io.leasehold.lease.internal.protocol.OneFrameCall;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import java.nio.ByteBuffer;

/// The responses of an engine's stream that exceed one write. They leave in pieces from the buffers in which the engine has made them, so
/// that the session's short calls pass them. Not thread-safe.
final class LongResponses {
    /// The stream takes no request while it has so many.
    private static final int COUNT_MAX = 2;

    private final Outbox outbox = new Outbox();
    private final GrowingBuffer out;
    private final Budget budget;
    private int count;
    private long heapBytes;

    /// @param out where the engine writes
    LongResponses(GrowingBuffer out, Budget budget) {
        this.out = out;
        this.budget = budget;
    }

    Outbox outbox() {
        return outbox;
    }

    boolean isFull() {
        return count >= COUNT_MAX;
    }

    /// What their buffers take.
    long heapBytes() {
        return heapBytes;
    }

    /// Takes over the response that the engine has just written, unless that is short.
    @SuppressWarnings("ByteBufferBackingArray") // The buffers of calls are no slices.
    boolean tryTake(OneFrameCall call) {
        int lengthBytes = out.bytes().position() - call.payloadStart();
        if (lengthBytes <= CallCodec.DATA_BYTES_MAX) {
            return false;
        }
        ByteBuffer whole = out.detach(call.responseStart());
        count++;
        heapBytes += budget.arrayBytes(whole.capacity());
        outbox.put(new Outbox.Transfer() {
            @Override
            protected void onSent() {
                count--;
                heapBytes -= budget.arrayBytes(whole.capacity());
                out.recycle(whole);
            }
        }, new CallFrame.Response(call.call(), lengthBytes), whole.array(), call.payloadStart(), lengthBytes);
        return true;
    }
}
