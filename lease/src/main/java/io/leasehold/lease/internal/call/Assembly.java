package io.leasehold.lease.internal.call;

import io.leasehold.lease.internal.protocol.MalformedMessageException;
import java.lang.foreign.MemorySegment;

/// A payload whose fragments are arriving. Not thread-safe.
public final class Assembly {
    private final byte[] payload;
    private int receivedBytes;

    public Assembly(int payloadBytes) {
        payload = new byte[payloadBytes];
    }

    public void append(MemorySegment fragment) throws MalformedMessageException {
        if (fragment.byteSize() > payload.length - receivedBytes) {
            throw new MalformedMessageException("a payload is longer than the " + payload.length + " bytes that were announced");
        }
        MemorySegment.copy(fragment, 0, MemorySegment.ofArray(payload), receivedBytes, fragment.byteSize());
        receivedBytes += (int) fragment.byteSize();
    }

    public boolean isComplete() {
        return receivedBytes == payload.length;
    }

    public byte[] payload() {
        return payload;
    }
}
