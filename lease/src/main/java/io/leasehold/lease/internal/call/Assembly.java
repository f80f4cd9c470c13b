package io.leasehold.lease.internal.call;

import io.leasehold.lease.internal.protocol.MalformedMessageException;
import java.nio.ByteBuffer;

/// A payload whose fragments are arriving. Not thread-safe.
public final class Assembly {
    private final byte[] payload;
    private int receivedBytes;

    public Assembly(int payloadBytes) {
        payload = new byte[payloadBytes];
    }

    public void append(ByteBuffer fragment) throws MalformedMessageException {
        if (fragment.remaining() > payload.length - receivedBytes) {
            throw new MalformedMessageException("a payload is longer than the " + payload.length + " bytes that were announced");
        }
        fragment.get(fragment.position(), payload, receivedBytes, fragment.remaining());
        receivedBytes += fragment.remaining();
    }

    public boolean isComplete() {
        return receivedBytes == payload.length;
    }

    public byte[] payload() {
        return payload;
    }
}
