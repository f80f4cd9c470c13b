package io.leasehold.lease.internal.protocol;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.leasehold.lease.internal.resident.GrowingBuffer;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.Arrays;

/// Reads a request whose payload follows in one frame, and writes the frames around its response. It uses the layouts of [CallCodec], but
/// allocates nothing and copies no payload. Not thread-safe.
public final class OneFrameCall {

    private static final int RESPONSE_HEADERS_BYTES = CallCodec.RESPONSE_BYTES + CallCodec.DATA_OVERHEAD_BYTES;

    private final byte[] provider;
    private long call;
    private long allocation;
    private boolean isUpdate;
    private int responseStart;

    /// @param provider the only one whose requests it reads
    public OneFrameCall(String provider) {
        this.provider = provider.getBytes(UTF_8);
    }

    /// Narrows `frames` to the payload of the request at its position, in big-endian order. Returns false, and moves nothing, if it begins
    /// with anything else. No bytes of its next frame may be [missing][CallCodec#missingBytes].
    public boolean tryRead(ByteBuffer frames) {
        int name = frames.position() + CallCodec.DATA_OVERHEAD_BYTES;
        int fields = name + provider.length;
        int data = frames.position() + CallCodec.REQUEST_BYTES + provider.length;
        int payload = data + CallCodec.DATA_OVERHEAD_BYTES;
        frames.order(ByteOrder.LITTLE_ENDIAN);
        if (payload > frames.limit() || frames.get(frames.position()) != CallCodec.REQUEST
                || frames.getShort(name - Short.BYTES) != provider.length
                || !Arrays.equals(frames.array(), frames.arrayOffset() + name, frames.arrayOffset() + fields, provider, 0,
                        provider.length)) {
            return false;
        }
        call = frames.getLong(frames.position() + 1);
        allocation = frames.getLong(fields);
        isUpdate = frames.get(fields + Long.BYTES) == 1;
        int length = frames.getChar(payload - Short.BYTES);
        if (frames.get(data) != CallCodec.DATA || frames.getLong(data + 1) != call || frames.getInt(data - Integer.BYTES) != length
                || length == 0) {
            return false;
        }
        frames.order(ByteOrder.BIG_ENDIAN).position(payload).limit(payload + length);
        return true;
    }

    public long call() {
        return call;
    }

    public long allocation() {
        return allocation;
    }

    public boolean isUpdate() {
        return isUpdate;
    }

    /// Leaves room for the frames, so that the caller can append the response in big-endian order.
    public void beginResponse(GrowingBuffer out) {
        responseStart = out.bytes().position();
        out.room(RESPONSE_HEADERS_BYTES).order(ByteOrder.BIG_ENDIAN).position(responseStart + RESPONSE_HEADERS_BYTES);
    }

    /// Where the frames of the response begin.
    public int responseStart() {
        return responseStart;
    }

    /// Where the response itself begins.
    public int payloadStart() {
        return responseStart + RESPONSE_HEADERS_BYTES;
    }

    public void discardResponse(GrowingBuffer out) {
        out.bytes().position(responseStart);
    }

    /// Writes the frames. It moves the fragments of a long response apart, the last one first.
    public void endResponse(GrowingBuffer out) {
        int payload = payloadStart();
        int length = out.bytes().position() - payload;
        int last = Math.ceilDiv(length, CallCodec.DATA_BYTES_MAX) - 1;
        ByteBuffer bytes = out.room(last * CallCodec.DATA_OVERHEAD_BYTES).order(ByteOrder.LITTLE_ENDIAN);
        bytes.put(responseStart, (byte) CallCodec.RESPONSE).putLong(responseStart + 1, call).putInt(responseStart + 1 + Long.BYTES, length);
        for (int fragment = last; fragment >= 0; fragment--) {
            int from = fragment * CallCodec.DATA_BYTES_MAX;
            int to = payload + from + fragment * CallCodec.DATA_OVERHEAD_BYTES;
            int count = Math.min(CallCodec.DATA_BYTES_MAX, length - from);
            if (fragment > 0) {
                bytes.put(to, bytes, payload + from, count);
            }
            CallCodec.encodeDataHeader(call, count, bytes, to - CallCodec.DATA_OVERHEAD_BYTES);
        }
        bytes.position(payload + length + last * CallCodec.DATA_OVERHEAD_BYTES);
    }
}
