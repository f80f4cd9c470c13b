package io.leasehold.structures.internal.protocol.map;

/// Describes one call of [ManagedCallCodes] on a key.
///
/// @param number a claim's token or a time in nanoseconds, depending on `code`; the protocol's constant for each code says which
/// @param lifeNanos of a value; 0 for the cache's own
@SuppressWarnings("ArrayRecordComponent") // The bytes are not copied, and no code compares calls.
public record KeyCall(byte code, long number, long lifeNanos, byte[] key, byte[] value) {
    public KeyCall(byte code, long number, byte[] key) {
        this(code, number, 0, key, ChangeEvent.NONE);
    }

    /// What the node makes of it.
    ///
    /// @param number the token of a claim, unless the code says otherwise
    public record Reply(byte outcome, long number, byte[] value) {
    }

    public boolean mayChangeEntry() {
        return code == ManagedCallCodes.FILL || code == ManagedCallCodes.FIND_NOTHING;
    }
}
