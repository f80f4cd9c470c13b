package io.leasehold.structures.internal.value;

/// A codec that skips what another release of an application has stored, and can carry that over into the value that replaces it.
public interface KeepingCodec {
    /// Returns `next` with the components of `stored` that this release does not know.
    ///
    /// @throws IllegalArgumentException if it cannot tell where they belong, or cannot decode `stored`
    byte[] keepUnknown(byte[] stored, byte[] next);
}
