package io.leasehold.lease.internal.protocol;

import com.google.common.base.Utf8;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.ToIntFunction;

/// A cursor that reads what a [MessageWriter] wrote, and trusts nothing of it.
final class MessageReader {
    private final ByteBuffer from;
    private int position;

    MessageReader(MemorySegment from, int position) {
        this(from.asByteBuffer(), position);
    }

    MessageReader(ByteBuffer from, int position) {
        this.from = from.order(ByteOrder.LITTLE_ENDIAN);
        this.position = position;
    }

    int u8() throws MalformedMessageException {
        return Byte.toUnsignedInt(from.get(advance(1)));
    }

    int u16() throws MalformedMessageException {
        return Short.toUnsignedInt(from.getShort(advance(2)));
    }

    int u32() throws MalformedMessageException {
        return from.getInt(advance(4));
    }

    long u64() throws MalformedMessageException {
        return from.getLong(advance(8));
    }

    boolean bool() throws MalformedMessageException {
        int value = u8();
        if (value > 1) {
            throw new MalformedMessageException("truth value " + value + " before byte " + position + " is neither 0 nor 1");
        }
        return value == 1;
    }

    /// One of `constants`, by its [WireCode].
    <E extends Enum<E>> E oneOf(E[] constants, ToIntFunction<E> codeOf) throws MalformedMessageException {
        int code = u8();
        for (E constant : constants) {
            if (codeOf.applyAsInt(constant) == code) {
                return constant;
            }
        }
        throw new MalformedMessageException(
                constants[0].getDeclaringClass().getSimpleName() + " has no code " + code + ", byte " + (position - 1));
    }

    int count(int max, String what) throws MalformedMessageException {
        int elements = u16();
        if (elements > max) {
            throw new MalformedMessageException(elements + " " + what + " announced, at most " + max);
        }
        return elements;
    }

    /// Reads one element of a list.
    interface Element<E> {
        E read(MessageReader in) throws MalformedMessageException;
    }

    /// Reads a count of at most `max`, and then that many elements.
    <E> List<E> list(int max, String what, Element<E> element) throws MalformedMessageException {
        int count = count(max, what);
        List<E> elements = new ArrayList<>(count);
        for (int i = 0; i < count; i++) {
            elements.add(element.read(this));
        }
        return elements;
    }

    String text(int maxBytes) throws MalformedMessageException {
        int length = u16();
        if (length > maxBytes) {
            throw new MalformedMessageException("text of " + length + " bytes announced, at most " + maxBytes);
        }
        int at = advance(length);
        byte[] utf8 = new byte[length];
        from.get(at, utf8);
        if (!Utf8.isWellFormed(utf8)) {
            throw new MalformedMessageException("text at byte " + at + " is no UTF-8");
        }
        return new String(utf8, StandardCharsets.UTF_8);
    }

    /// Bytes after their number, as a slice of the message.
    ByteBuffer bytes() throws MalformedMessageException {
        int length = u16();
        return from.slice(advance(length), length);
    }

    boolean hasMore() {
        return position < from.limit();
    }

    /// Checks that nothing follows.
    void end() throws MalformedMessageException {
        if (position != from.limit()) {
            throw new MalformedMessageException((from.limit() - position) + " bytes follow the message");
        }
    }

    private int advance(int bytes) throws MalformedMessageException {
        int at = position;
        if (bytes > from.limit() - at) {
            throw new MalformedMessageException(
                    "message ends at byte " + from.limit() + ", " + bytes + " more expected at byte " + at);
        }
        position = at + bytes;
        return at;
    }
}
