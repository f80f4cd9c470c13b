package io.leasehold.lease.internal.resident;

import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// A big-endian buffer on the Java heap that is filled from its position on, and grows as needed. Not thread-safe.
public final class GrowingBuffer {
    private final int usualBytes;
    private final LongPredicate mayGrow;
    private ByteBuffer bytes;
    /// Allocating a long array costs more than filling it, so one is kept for the next long content.
    private @Nullable ByteBuffer spare;

    public GrowingBuffer(int usualBytes) {
        this(usualBytes, _ -> true);
    }

    /// @param mayGrow whether [#tryRoom] may allocate so many bytes
    public GrowingBuffer(int usualBytes, LongPredicate mayGrow) {
        this.usualBytes = usualBytes;
        this.mayGrow = mayGrow;
        bytes = ByteBuffer.allocate(usualBytes);
    }

    /// The buffer, which any other method may replace.
    public ByteBuffer bytes() {
        return bytes;
    }

    /// The buffer, with at least `lengthBytes` remaining.
    public ByteBuffer room(int lengthBytes) {
        if (bytes.remaining() < lengthBytes) {
            ByteBuffer full = bytes.flip();
            if (spare != null && spare.capacity() >= full.limit() + lengthBytes) {
                bytes = spare.clear().order(ByteOrder.BIG_ENDIAN);
                spare = full;
            } else {
                bytes = ByteBuffer.allocate(Math.max(full.limit() + lengthBytes, full.capacity() * 3 / 2));
            }
            bytes.put(full);
        }
        return bytes;
    }

    /// As [#room], for a length that the caller can do without. Returns whether there is room.
    public boolean tryRoom(int lengthBytes) {
        int neededBytes = bytes.position() + lengthBytes;
        if (neededBytes > Math.max(bytes.capacity(), spareBytes()) && !mayGrow.test(neededBytes)) {
            return false;
        }
        room(lengthBytes);
        return true;
    }

    /// The length of the array that it keeps besides.
    public int spareBytes() {
        return spare == null ? 0 : spare.capacity();
    }

    /// Gives the buffer away, and goes on with a copy of its first bytes.
    @SuppressWarnings("ByteBufferBackingArray") // The buffers of calls are no slices.
    public ByteBuffer detach(int keptBytes) {
        ByteBuffer whole = bytes;
        bytes = spare != null && spare.capacity() >= keptBytes ? spare.clear().order(ByteOrder.BIG_ENDIAN)
                : ByteBuffer.allocate(Math.max(usualBytes, keptBytes));
        spare = null;
        bytes.put(whole.array(), 0, keptBytes);
        return whole;
    }

    /// Takes back a buffer that it has [given away][#detach].
    public void recycle(ByteBuffer detached) {
        if (detached.capacity() > spareBytes()) {
            spare = detached;
        }
    }

    /// Returns to the usual size, if the buffer is empty.
    public void shrink() {
        spare = null;
        if (bytes.position() == 0 && bytes.capacity() > usualBytes) {
            bytes = ByteBuffer.allocate(usualBytes);
        }
    }
}
