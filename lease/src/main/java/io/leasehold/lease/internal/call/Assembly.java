package io.leasehold.lease.internal.call;

import io.leasehold.lease.internal.protocol.MalformedMessageException;
import java.nio.ByteBuffer;

/// A payload whose fragments are arriving. Not thread-safe.
public final class Assembly {
    private final byte[] payload;
    private final int payloadBytes;
    private int receivedBytes;

    public Assembly(int payloadBytes) {
        this(new byte[payloadBytes], payloadBytes);
    }

    /// @param array has room for the payload, or more
    public Assembly(byte[] array, int payloadBytes) {
        payload = array;
        this.payloadBytes = payloadBytes;
    }

    public void append(ByteBuffer fragment) throws MalformedMessageException {
        if (fragment.remaining() > payloadBytes - receivedBytes) {
            throw new MalformedMessageException("a payload is longer than the " + payloadBytes + " bytes that were announced");
        }
        fragment.get(fragment.position(), payload, receivedBytes, fragment.remaining());
        receivedBytes += fragment.remaining();
    }

    public boolean isComplete() {
        return receivedBytes == payloadBytes;
    }

    /// The array, which may be longer than the payload if it was passed in.
    public byte[] payload() {
        return payload;
    }

    public ByteBuffer buffer() {
        return ByteBuffer.wrap(payload, 0, payloadBytes);
    }
}
