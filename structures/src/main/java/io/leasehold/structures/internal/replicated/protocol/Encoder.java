package io.leasehold.structures.internal.replicated.protocol;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.UUID;
import java.util.function.BiConsumer;

/// Builds a message: big-endian numbers, and bytes, text and lists that follow their length. Not thread-safe.
public final class Encoder {
    private ByteBuffer buffer = ByteBuffer.allocate(128);

    private ByteBuffer room(int bytes) {
        if (buffer.remaining() < bytes) {
            // A long value is mostly the last part of its message, so doubling after it would waste as much again.
            buffer = ByteBuffer.allocate(Math.max(2 * buffer.capacity(), buffer.position() + bytes + 128)).put(buffer.flip());
        }
        return buffer;
    }

    public Encoder u8(int value) {
        room(1).put((byte) value);
        return this;
    }

    public Encoder bool(boolean value) {
        return u8(value ? 1 : 0);
    }

    public Encoder i32(int value) {
        room(Integer.BYTES).putInt(value);
        return this;
    }

    public Encoder i64(long value) {
        room(Long.BYTES).putLong(value);
        return this;
    }

    public Encoder bytes(byte[] value) {
        room(Integer.BYTES + value.length).putInt(value.length).put(value);
        return this;
    }

    public Encoder uuid(UUID value) {
        return i64(value.getMostSignificantBits()).i64(value.getLeastSignificantBits());
    }

    public Encoder text(String value) {
        return bytes(value.getBytes(StandardCharsets.UTF_8));
    }

    public <T> Encoder list(Collection<T> values, BiConsumer<Encoder, T> each) {
        i32(values.size());
        values.forEach(value -> each.accept(this, value));
        return this;
    }

    public byte[] toBytes() {
        return Arrays.copyOf(buffer.array(), buffer.position());
    }
}
