package io.leasehold.trials.rehearsal;

import java.util.Locale;

/// When something ran, by [System#nanoTime] since the start of the process. Until it has ended, it may take effect at any later time.
/// Thread-safe.
final class Span {
    static final long NEVER = Long.MAX_VALUE;
    private static final long ORIGIN = Long.getLong("rehearsal.origin", System.nanoTime());
    /// Gives a child process the same clock.
    static final String JVM_OPTION = "-Drehearsal.origin=" + ORIGIN;

    final long begin;
    private volatile long end;

    Span() {
        this(now(), NEVER);
    }

    Span(long begin, long end) {
        this.begin = begin;
        this.end = end;
    }

    static long now() {
        return System.nanoTime() - ORIGIN;
    }

    long end() {
        return end;
    }

    /// Ends it now, unless it has ended.
    Span finish() {
        end = Math.min(end, now());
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
