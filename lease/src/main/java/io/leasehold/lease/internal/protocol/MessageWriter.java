package io.leasehold.lease.internal.protocol;

import com.google.common.base.Utf8;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/// A cursor that writes little-endian fields one after the other.
///
/// What does not fit, or is longer than the protocol allows, is a fault of the caller: an [IllegalArgumentException].
final class MessageWriter {
    /// Each access to a segment would take the interpreter and the JIT compiler through a dozen methods.
    private final ByteBuffer into;
    private int position;

    MessageWriter(MemorySegment into, int position) {
        this(into.asByteBuffer(), position);
    }

    MessageWriter(ByteBuffer into, int position) {
        this.into = into.order(ByteOrder.LITTLE_ENDIAN);
        this.position = position;
    }

    int position() {
        return position;
    }

    MessageWriter u8(int value) {
        into.put(advance(1), (byte) value);
        return this;
    }

    MessageWriter u16(int value) {
        into.putShort(advance(2), (short) value);
        return this;
    }

    MessageWriter u32(int value) {
        into.putInt(advance(4), value);
        return this;
    }

    MessageWriter u64(long value) {
        into.putLong(advance(8), value);
        return this;
    }

    MessageWriter bool(boolean value) {
        return u8(value ? 1 : 0);
    }

    /// The number of elements that follow.
    MessageWriter count(int elements, int max, String what) {
        if (elements > max) {
            throw new IllegalArgumentException(elements + " " + what + " in one message, at most " + max);
        }
        return u16(elements);
    }

    /// Text of up to `maxBytes` bytes of UTF-8, after their number.
    MessageWriter text(String value, int maxBytes) {
        int length;
        try {
            length = Utf8.encodedLength(value);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("text has half a surrogate pair", e);
        }
        if (length > maxBytes) {
            throw new IllegalArgumentException("text of " + length + " bytes of UTF-8, at most " + maxBytes);
        }
        u16(length);
        into.put(advance(length), value.getBytes(StandardCharsets.UTF_8));
        return this;
    }

    /// Up to 65,535 bytes, after their number.
    MessageWriter bytes(ByteBuffer value) {
        int length = value.remaining();
        count(length, 0xffff, "bytes");
        into.put(advance(length), value, value.position(), length);
        return this;
    }

    private int advance(int bytes) {
        int at = position;
        if (bytes > into.limit() - at) {
            throw new IllegalArgumentException("message is longer than " + into.limit() + " bytes");
        }
        position = at + bytes;
        return at;
    }
}
