package io.leasehold.tools;

import java.time.Duration;
import java.util.Locale;

/// Numbers as people read them.
public final class Quantity {
    private static final String[] UNITS = {"B", "KiB", "MiB", "GiB", "TiB"};

    private Quantity() {
    }

    /// A size, as `12.5 MiB`.
    public static String bytes(long bytes) {
        double value = bytes;
        int unit = 0;
        while (value >= 1024 && unit < UNITS.length - 1) {
            value /= 1024;
            unit++;
        }
        return String.format(Locale.ROOT, unit == 0 || value == Math.rint(value) ? "%.0f %s" : "%.1f %s", value, UNITS[unit]);
    }

    /// A time, as `2d 3h` or `4.2s`: two units at most.
    public static String time(long nanos) {
        Duration time = Duration.ofNanos(nanos);
        if (time.toDays() > 0) {
            return time.toDays() + "d " + time.toHoursPart() + "h";
        } else if (time.toHours() > 0) {
            return time.toHours() + "h " + time.toMinutesPart() + "m";
        } else if (time.toMinutes() > 0) {
            return time.toMinutes() + "m " + time.toSecondsPart() + "s";
        }
        return String.format(Locale.ROOT, "%.1fs", nanos / 1e9);
    }

    /// How often something happened in a second.
    static String rate(long times, double seconds) {
        double rate = times / seconds;
        return String.format(Locale.ROOT, rate < 10 && rate != Math.rint(rate) ? "%.1f" : "%,.0f", rate);
    }

    /// A number with its thousands.
    public static String count(long number) {
        return String.format(Locale.ROOT, "%,d", number);
    }
}
