package io.leasehold.lease.internal.time;

import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/// The one place of this module that asks the system for the time.
public final class SystemClock {
    /// Monotonic nanoseconds.
    public static final LongSupplier NANOS = System::nanoTime;

    /// A time that no wait outlives, about 146 years, far enough from the ends of `long` to be added to an instant.
    private static final long LONGEST_NANOS = Long.MAX_VALUE / 2;

    private SystemClock() {
    }

    /// The nanoseconds of `time`, at least 0 and cut to what can be added to an instant.
    public static long nanosOf(Duration time) {
        return Math.clamp(TimeUnit.NANOSECONDS.convert(time), 0, LONGEST_NANOS);
    }
}
