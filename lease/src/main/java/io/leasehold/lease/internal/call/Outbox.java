package io.leasehold.lease.internal.call;

import io.leasehold.lease.internal.protocol.CallCodec;
import io.leasehold.lease.internal.protocol.CallFrame;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Holds what one end has yet to send, which is at most one frame per call, with its payload. It packs them into messages. Not thread-safe.
///
/// Small, medium and large payloads wait in three lanes, which take turns to fill a message. A large payload thus delays a smaller one by
/// a few messages only. Each lane sends one payload at a time, so the peer never buffers more than three incomplete ones.
public final class Outbox {

    private static final int SMALL_BYTES_MAX = CallCodec.MESSAGE_BYTES;
    private static final int MEDIUM_BYTES_MAX = 1 << 20;
    /// More than the frames around a payload usually take.
    private static final int USUAL_OVERHEAD_BYTES = 128;
    private static final byte[] NO_PAYLOAD = {};

    private final List<ArrayDeque<Transfer>> lanes = List.of(new ArrayDeque<>(), new ArrayDeque<>(), new ArrayDeque<>());
    private int firstLane;
    private long pendingBytes;

    /// The place of one call in an outbox.
    public static class Transfer {

        /// `null` while it is not queued.
        private @Nullable CallFrame frame;
        private byte[] payload = NO_PAYLOAD;
        private int payloadAt;
        private int payloadBytes;
        private boolean hasStarted;
        private int sentBytes;

        /// Follows the copying of its frame and payload into messages.
        protected void onSent() {
        }
    }

    /// Queues a frame in place of whatever its call has yet to send.
    public void put(Transfer transfer, CallFrame frame) {
        put(transfer, frame, NO_PAYLOAD);
    }

    /// Queues a frame and its payload in place of whatever their call has yet to send.
    public void put(Transfer transfer, CallFrame frame, byte[] payload) {
        put(transfer, frame, payload, 0, payload.length);
    }

    /// The same for a payload that is part of an array.
    public void put(Transfer transfer, CallFrame frame, byte[] payload, int at, int lengthBytes) {
        remove(transfer);
        transfer.frame = frame;
        transfer.payload = payload;
        transfer.payloadAt = at;
        transfer.payloadBytes = lengthBytes;
        transfer.hasStarted = false;
        transfer.sentBytes = 0;
        laneOf(transfer).add(transfer);
        pendingBytes += (long) USUAL_OVERHEAD_BYTES + lengthBytes;
    }

    private ArrayDeque<Transfer> laneOf(Transfer transfer) {
        return lanes.get(transfer.payloadBytes <= SMALL_BYTES_MAX ? 0 : transfer.payloadBytes <= MEDIUM_BYTES_MAX ? 1 : 2);
    }

    /// Drops whatever a call has yet to send.
    ///
    /// @return whether that included its frame, so that the peer has seen nothing of it
    public boolean remove(Transfer transfer) {
        if (transfer.frame == null) {
            return false;
        }
        laneOf(transfer).remove(transfer);
        pendingBytes -= (long) USUAL_OVERHEAD_BYTES + transfer.payloadBytes;
        transfer.frame = null;
        transfer.payload = NO_PAYLOAD;
        transfer.payloadBytes = 0;
        return !transfer.hasStarted;
    }

    public boolean isEmpty() {
        return pendingBytes == 0;
    }

    /// About how long a message has to be to take everything.
    long pendingBytes() {
        return pendingBytes + CallCodec.FRAME_BYTES_MAX;
    }

    /// Writes frames into `message` from `start` to its limit, and returns their end.
    int fill(ByteBuffer message, int start) {
        int position = start;
        for (int i = 0; i < lanes.size() && !isEmpty(); i++) {
            ArrayDeque<Transfer> lane = lanes.get((firstLane + i) % lanes.size());
            while (!lane.isEmpty() && message.limit() - position >= neededBytes(lane.getFirst(), position == start)) {
                Transfer transfer = lane.getFirst();
                position = write(transfer, message, position);
                if (transfer.sentBytes == transfer.payloadBytes) {
                    remove(transfer);
                    transfer.onSent();
                }
            }
        }
        firstLane = (firstLane + 1) % lanes.size();
        return position;
    }

    /// A small payload waits for the next message rather than being cut, since the node serves only a whole one in place.
    private static int neededBytes(Transfer transfer, boolean isFirst) {
        return isFirst || transfer.payloadBytes > SMALL_BYTES_MAX ? CallCodec.FRAME_BYTES_MAX
                : Math.max(CallCodec.FRAME_BYTES_MAX, USUAL_OVERHEAD_BYTES + transfer.payloadBytes - transfer.sentBytes);
    }

    private static int write(Transfer transfer, ByteBuffer message, int start) {
        CallFrame frame = Objects.requireNonNull(transfer.frame);
        int position = transfer.hasStarted ? start : CallCodec.encode(frame, message, start);
        transfer.hasStarted = true;
        int room = Math.min(CallCodec.DATA_BYTES_MAX, message.limit() - position - CallCodec.DATA_OVERHEAD_BYTES);
        int length = Math.min(room, transfer.payloadBytes - transfer.sentBytes);
        if (length == 0) {
            return position;
        }
        position = CallCodec.encodeDataHeader(frame.call(), length, message, position);
        message.put(position, transfer.payload, transfer.payloadAt + transfer.sentBytes, length);
        transfer.sentBytes += length;
        return position + length;
    }
}
