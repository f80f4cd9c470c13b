package io.leasehold.lease.internal.resident;

import java.nio.ByteBuffer;

/// A big-endian buffer on the Java heap that is filled from its position on, and grows as needed. Not thread-safe.
public final class GrowingBuffer {
    private final int usualBytes;
    private ByteBuffer bytes;

    public GrowingBuffer(int usualBytes) {
        this.usualBytes = usualBytes;
        bytes = ByteBuffer.allocate(usualBytes);
    }

    /// The buffer, which the next [#room] or [#shrink] may replace.
    public ByteBuffer bytes() {
        return bytes;
    }

    /// The buffer, with at least `lengthBytes` remaining.
    public ByteBuffer room(int lengthBytes) {
        if (bytes.remaining() < lengthBytes) {
            bytes = ByteBuffer.allocate(Math.max(bytes.position() + lengthBytes, bytes.capacity() * 3 / 2)).put(bytes.flip());
        }
        return bytes;
    }

    /// Returns to the usual size, if the buffer is empty.
    public void shrink() {
        if (bytes.position() == 0 && bytes.capacity() > usualBytes) {
            bytes = ByteBuffer.allocate(usualBytes);
        }
    }
}
