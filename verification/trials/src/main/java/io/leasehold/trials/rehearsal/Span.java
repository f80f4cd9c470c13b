package io.leasehold.trials.rehearsal;

import java.util.Locale;

/// When something ran, by [System#nanoTime] since the start of the process. Until it has ended, it may take effect at any later time.
/// Thread-safe.
final class Span {
    static final long NEVER = Long.MAX_VALUE;
    private static final long ORIGIN = System.nanoTime();

    final long begin = now();
    private volatile long end = NEVER;

    static long now() {
        return System.nanoTime() - ORIGIN;
    }

    long end() {
        return end;
    }

    Span finish() {
        end = now();
        return this;
    }

    static String seconds(long nanos) {
        return nanos == NEVER ? "never" : String.format(Locale.ROOT, "%.3f", nanos / 1e9);
    }

    @Override
    public String toString() {
        return seconds(begin) + " to " + seconds(end);
    }
}
