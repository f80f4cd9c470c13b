package io.leasehold.structures.internal.value;

import io.leasehold.structures.Codec;
import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Compares stored values with the objects that a caller passes. Thread-safe.
///
/// They match if `equals` says so or if their encodings are the same. Neither test is enough alone: arrays have no `equals`, and
/// equal sets may encode their members in different orders.
///
/// @param codec of the stored values
public record Equality<T>(Codec<T> codec) {
    /// Returns a test for values that match `wanted`.
    public Predicate<Stored<T>> to(Object wanted) {
        return in(List.of(wanted));
    }

    /// As [#to], for bytes that are not decoded yet. The test decodes them only if they differ from the encoding of `wanted`.
    public Predicate<MemorySegment> bytesTo(Object wanted) {
        ByteBuffer encoding = encoding(wanted);
        Predicate<MemorySegment> isEqual = bytes -> {
            T value = codec.decode(bytes);
            return wanted.equals(value) || (encoding != null && encoding.equals(encoding(value)));
        };
        return encoding == null ? isEqual : new Expected(MemorySegment.ofBuffer(encoding), isEqual);
    }

    /// Returns a test for values that match any member of `wanted`.
    public Predicate<Stored<T>> in(Collection<?> wanted) {
        Set<ByteBuffer> encodings = new HashSet<>();
        for (Object member : wanted) {
            ByteBuffer encoding = encoding(member);
            if (encoding != null) {
                encodings.add(encoding);
            }
        }
        // The last test finds a value that the caller read earlier and that has neither equals nor a canonical encoding.
        return stored -> encodings.contains(stored.content()) || wanted.contains(stored.value())
                || encodings.contains(encoding(stored.value()));
    }

    /// Returns the encoding of `candidate`, or `null` if the codec rejects it: queries accept objects that could never be stored.
    @SuppressWarnings("unchecked")
    public @Nullable ByteBuffer encoding(@Nullable Object candidate) {
        try {
            return candidate == null ? null : Stored.encode(codec, (T) candidate).content();
        } catch (RuntimeException _) {
            return null;
        }
    }
}
