package io.leasehold.structures.internal.object;

import java.nio.ByteBuffer;

/// A reading of a monotonic clock, with which the operations of a [stamped][Machine#isStamped] machine begin: `clock:i64 micros:i64`.
///
/// The time of a log follows wall clocks, and so can jump. Two stamps of one clock instead prove how much time has passed between them.
///
/// @param clock a random id for each run of a volatile machine, and for each term of a leader. Stamps of two clocks prove nothing.
public record Stamp(long clock, long micros) {
    public static final int BYTES = 2 * Long.BYTES;
    public static final Stamp NONE = new Stamp(0, 0);

    /// A copy of an operation with this stamp in place of what its client has sent.
    public byte[] onto(byte[] operation) {
        return operation.length < BYTES ? operation : ByteBuffer.wrap(operation.clone()).putLong(clock).putLong(micros).array();
    }

    /// The operation that only lets time pass.
    public byte[] tick() {
        return onto(new byte[BYTES]);
    }

    /// How much time has passed for certain since `earlier`.
    long microsSince(Stamp earlier) {
        return clock == earlier.clock ? Math.max(0, micros - earlier.micros) : 0;
    }

    /// How long a driver may wait at `now` with the tick for this alarm. A new clock has to start counting at once.
    public long microsLeftAt(Stamp now) {
        return microsSince(now);
    }
}
