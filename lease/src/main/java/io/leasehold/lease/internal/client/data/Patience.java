package io.leasehold.lease.internal.client.data;

/// For how long a lone caller looks for its answer before it yields.
///
/// Where another process wants the same processor, a yield lets that one run, and takes as long as several round trips. Yet the
/// answer may be late only because the node, too, has just turned to somebody else. So the caller looks on for twice as long as
/// that has taken lately, and hardly ever where it is in vain, as when the node waits for this processor.
///
/// For one thread; threads that share it lose no more than a moment.
final class Patience {
    static final long NANOS_MAX = 20_000;
    /// Every so many times it is tried again.
    static final int TRIALS = 64;

    private long nanos = NANOS_MAX;
    private int times;

    /// How long to look now.
    long nanos() {
        return ++times % TRIALS == 0 ? NANOS_MAX : nanos;
    }

    /// The answer came after so long.
    void paid(long spentNanos) {
        nanos = Math.clamp(2 * spentNanos, nanos, NANOS_MAX);
    }

    /// It did not come.
    void wasInVain() {
        nanos -= nanos + 7 >> 3;
    }
}
