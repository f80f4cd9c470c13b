package io.leasehold.structures.internal.value;

/// A codec of the library that works on arrays too. It encodes a value once, where `Codec` measures it first, and needs no
/// `MemorySegment`, which is slow in a new JVM.
public interface DirectCodec<T> {
    /// The encoding, which may be the value itself, and so must not be changed or kept.
    byte[] toBytes(T value);

    T fromBytes(byte[] bytes, int at, int length);
}
