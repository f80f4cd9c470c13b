package io.leasehold.structures.internal.value;

/// A codec whose bytes for one value differ between the releases of an application, so that it cannot encode keys.
public interface EvolvingCodec extends KeepingCodec {
    /// A positive number that two releases share if they give equal values the same bytes.
    long shapeDigest();
}
