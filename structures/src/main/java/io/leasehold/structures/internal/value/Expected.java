package io.leasehold.structures.internal.value;

import java.lang.foreign.MemorySegment;
import java.util.function.Predicate;

/// A test for stored bytes that knows one encoding which passes it. The node, which has no codec, can look for that one.
///
/// @param others tests the other encodings
public record Expected(MemorySegment bytes, Predicate<MemorySegment> others) implements Predicate<MemorySegment> {
    /// Accepts only the bytes of `value`.
    public static Expected exactly(Stored<?> value) {
        return new Expected(value.bytes(), _ -> false);
    }

    @Override
    public boolean test(MemorySegment stored) {
        return bytes.mismatch(stored) < 0 || others.test(stored);
    }
}
