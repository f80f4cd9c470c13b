package io.leasehold.structures.internal.value;

/// A codec whose bytes for one value differ between the releases of an application, so that it cannot encode keys.
public interface EvolvingCodec {
    /// Returns `next` with the components of `stored` that this release does not know.
    ///
    /// @throws IllegalArgumentException if it cannot tell where they belong, or cannot decode `stored`
    byte[] keepUnknown(byte[] stored, byte[] next);

    /// A positive number that two releases share if they give equal values the same bytes.
    long shapeDigest();
}
