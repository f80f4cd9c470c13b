package io.leasehold.lease;

/// What a lease lets its holder do with its range.
public enum AccessRight {
    /// Read.
    READ,
    /// Write.
    WRITE,
    /// Compare-and-swap and fetch-and-add.
    ATOMIC
}
