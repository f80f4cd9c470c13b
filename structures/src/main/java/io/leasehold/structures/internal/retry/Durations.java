package io.leasehold.structures.internal.retry;

import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// Converts the timeouts that callers pass into nanoseconds without overflow.
public final class Durations {
    /// About 146 years, which leaves room to add an instant or to subtract an elapsed time.
    private static final long NANOS_MAX = Long.MAX_VALUE / 2;

    private Durations() {
    }

    /// Returns the timeout in nanoseconds: zero if it is negative, and at most [#NANOS_MAX].
    public static long nanos(Duration timeout) {
        return nanos(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
    }

    /// As [#nanos(Duration)].
    public static long nanos(long timeout, TimeUnit unit) {
        return Math.clamp(unit.toNanos(timeout), 0, NANOS_MAX);
    }
}
