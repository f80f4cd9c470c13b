package io.leasehold.structures.internal.value;

/// Marks a codec whose bytes for one value differ between the releases of an application, so that it cannot encode keys.
public interface EvolvingCodec {
}
