package io.leasehold.structures.internal.value;

import io.leasehold.structures.Codec;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/// A key, value or element together with the bytes from which it was decoded.
///
/// Encoding the value again need not give these bytes: a codec may have several encodings for equal values, and the caller may
/// have changed the value in place.
///
/// @param value the decoded object, which callers see
/// @param bytes a copy on the heap, which nobody changes
public record Stored<T>(T value, MemorySegment bytes) {
    /// Decodes and copies `source`, which the caller may reuse afterwards.
    public static <T> Stored<T> read(Codec<T> codec, MemorySegment source) {
        return new Stored<>(codec.decode(source), MemorySegment.ofArray(source.toArray(ValueLayout.JAVA_BYTE)));
    }

    /// Returns `value` as it would be stored now.
    public static <T> Stored<T> encode(Codec<T> codec, T value) {
        MemorySegment bytes = MemorySegment.ofArray(new byte[codec.encodedBytes(value)]);
        codec.encode(value, bytes);
        return new Stored<>(value, bytes);
    }

    /// The bytes with which `value` takes the place of `stored`; `null` if the codec's own will do.
    public static <T> @Nullable MemorySegment over(Codec<T> codec, T value, MemorySegment stored) {
        return codec instanceof KeepingCodec keeping
                ? MemorySegment.ofArray(keeping.keepUnknown(stored.toArray(ValueLayout.JAVA_BYTE), ArrayCodec.encode(codec, value)))
                : null;
    }

    public boolean hasBytes(MemorySegment other) {
        return bytes.mismatch(other) < 0;
    }

    /// Returns the bytes as an object that hashes and compares by content.
    public ByteBuffer content() {
        return bytes.asByteBuffer();
    }
}
