package io.leasehold.structures.internal.value;

import io.leasehold.structures.Codec;
import java.lang.foreign.MemorySegment;
import java.util.function.Function;

/// A codec whose values are turned into whole arrays.
public record ArrayCodec<T>(String name, Function<T, byte[]> toBytes, Function<byte[], T> fromBytes) implements Codec<T> {
    /// The encoding of `value` by any codec.
    public static <T> byte[] encode(Codec<T> codec, T value) {
        if (codec instanceof ArrayCodec<T> direct) {
            return direct.toBytes.apply(value);
        }
        byte[] bytes = new byte[codec.encodedBytes(value)];
        codec.encode(value, MemorySegment.ofArray(bytes));
        return bytes;
    }

    /// The value of `bytes` by any codec, which may keep them.
    public static <T> T decode(Codec<T> codec, byte[] bytes) {
        return codec instanceof ArrayCodec<T> direct ? direct.fromBytes.apply(bytes) : codec.decode(MemorySegment.ofArray(bytes));
    }

    @Override
    public int encodedBytes(T value) {
        return toBytes.apply(value).length;
    }

    @Override
    public void encode(T value, MemorySegment into) {
        Codec.BYTES.encode(toBytes.apply(value), into);
    }

    @Override
    public T decode(MemorySegment from) {
        return fromBytes.apply(Codec.BYTES.decode(from));
    }

    /// As [DirectCodec#toBytes], by any codec.
    @SuppressWarnings("unchecked") // Each implements both for one type.
    public static <T> byte[] view(Codec<T> codec, T value) {
        return codec instanceof DirectCodec<?> direct ? ((DirectCodec<T>) direct).toBytes(value) : encode(codec, value);
    }

    /// As [DirectCodec#fromBytes], by any codec.
    @SuppressWarnings("unchecked") // As above.
    public static <T> T decode(Codec<T> codec, byte[] bytes, int at, int length) {
        return codec instanceof DirectCodec<?> direct ? ((DirectCodec<T>) direct).fromBytes(bytes, at, length)
                : codec.decode(MemorySegment.ofArray(bytes).asSlice(at, length));
    }

    /// The value of an array that nobody else has, which may be that array.
    @SuppressWarnings("unchecked") // That codec's values are arrays.
    public static <T> T adopt(Codec<T> codec, byte[] bytes) {
        return Codec.BYTES.equals(codec) ? (T) bytes : decode(codec, bytes, 0, bytes.length);
    }
}
