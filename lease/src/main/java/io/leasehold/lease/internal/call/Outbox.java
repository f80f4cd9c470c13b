package io.leasehold.lease.internal.call;

import io.leasehold.lease.internal.protocol.CallCodec;
import io.leasehold.lease.internal.protocol.CallFrame;
import io.leasehold.lease.internal.protocol.CallFrame.Data;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongConsumer;

/// What one end has yet to send: at most one frame per call, with its payload. It packs them into messages. Not thread-safe.
///
/// Small, medium and large payloads wait in three lanes, which take turns to fill a message. A large payload thus delays a smaller one by
/// a few messages only. Each lane sends one payload at a time, so the peer never buffers more than three incomplete ones.
public final class Outbox {
    private static final int SMALL_BYTES_MAX = CallCodec.MESSAGE_BYTES;
    private static final int MEDIUM_BYTES_MAX = 1 << 20;
    private static final byte[] NO_PAYLOAD = {};

    private final List<SequencedMap<Long, Transfer>> lanes = List.of(new LinkedHashMap<>(), new LinkedHashMap<>(), new LinkedHashMap<>());
    private final LongConsumer onSent;
    private int firstLane;

    private static final class Transfer {
        final CallFrame frame;
        final byte[] payload;
        boolean hasStarted;
        int sentBytes;

        Transfer(CallFrame frame, byte[] payload) {
            this.frame = frame;
            this.payload = payload;
        }
    }

    /// Creates an empty outbox.
    ///
    /// @param onSent gets the number of each call whose frame and payload have been copied into messages
    public Outbox(LongConsumer onSent) {
        this.onSent = onSent;
    }

    /// Queues a frame in place of whatever its call has yet to send.
    public void put(CallFrame frame) {
        put(frame, NO_PAYLOAD);
    }

    /// Queues a frame and its payload in place of whatever their call has yet to send.
    public void put(CallFrame frame, byte[] payload) {
        remove(frame.call());
        int lane = payload.length <= SMALL_BYTES_MAX ? 0 : payload.length <= MEDIUM_BYTES_MAX ? 1 : 2;
        lanes.get(lane).put(frame.call(), new Transfer(frame, payload));
    }

    /// Drops whatever `call` has yet to send.
    ///
    /// @return whether that included its frame, so that the peer has seen nothing of it
    public boolean remove(long call) {
        for (SequencedMap<Long, Transfer> lane : lanes) {
            Transfer transfer = lane.remove(call);
            if (transfer != null) {
                return !transfer.hasStarted;
            }
        }
        return false;
    }

    boolean isEmpty() {
        return lanes.get(0).isEmpty() && lanes.get(1).isEmpty() && lanes.get(2).isEmpty();
    }

    /// Writes frames after the header of `message`, and returns the length of the message.
    int fill(ByteBuffer message) {
        int position = CallCodec.HEADER_BYTES;
        for (int i = 0; i < lanes.size(); i++) {
            SequencedMap<Long, Transfer> lane = lanes.get((firstLane + i) % lanes.size());
            while (!lane.isEmpty() && message.limit() - position >= CallCodec.FRAME_BYTES_MAX) {
                Transfer transfer = lane.firstEntry().getValue();
                position = writeNext(transfer, message, position);
                if (transfer.sentBytes == transfer.payload.length) {
                    lane.pollFirstEntry();
                    onSent.accept(transfer.frame.call());
                }
            }
        }
        firstLane = (firstLane + 1) % lanes.size();
        return position;
    }

    private static int writeNext(Transfer transfer, ByteBuffer message, int position) {
        if (!transfer.hasStarted) {
            transfer.hasStarted = true;
            return CallCodec.encode(transfer.frame, message, position);
        }
        int room = message.limit() - position - CallCodec.DATA_OVERHEAD_BYTES;
        int length = Math.min(room, transfer.payload.length - transfer.sentBytes);
        Data data = new Data(transfer.frame.call(), ByteBuffer.wrap(transfer.payload, transfer.sentBytes, length));
        transfer.sentBytes += length;
        return CallCodec.encode(data, message, position);
    }
}
