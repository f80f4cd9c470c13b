package io.leasehold.structures.internal.protocol.map;

/// Says what an operation does with the entry of its key.
public enum Action {
    /// Leaves it.
    KEEP,
    /// Inserts it, or gives it the new value.
    WRITE,
    /// Removes it.
    REMOVE
}
