package io.leasehold.examples.s3.store;

import org.jspecify.annotations.Nullable;

/// A condition of a write, which the store checks atomically with it.
@FunctionalInterface
public interface Precondition {
    /// Allows every write.
    Precondition NONE = _ -> { };

    /// Throws to refuse the write, given the entity tag of the key's object, or `null` if it has none.
    void check(@Nullable String etag);
}
