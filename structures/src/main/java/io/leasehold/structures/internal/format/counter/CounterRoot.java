package io.leasehold.structures.internal.format.counter;

/// Defines the root of a counter, which is all that it has.
///
/// ```
/// root   format:64 | value:64 | turn:64 | zero up to 128 bytes        little-endian
/// ```
public final class CounterRoot {
    /// "LHLONG", and the version in the lowest byte.
    public static final long FORMAT = 0x4C48_4C4F_4E47_0001L;
    public static final int BYTES = 128;
    public static final int VALUE_AT = Long.BYTES;
    /// The word of `RootTurns`, and the only key that it names.
    public static final int TURN_AT = 2 * Long.BYTES;
    public static final long TURN_KEY = 0;

    private CounterRoot() {
    }
}
