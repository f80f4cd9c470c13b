package io.leasehold.rdma.text;

import java.math.BigDecimal;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses times such as `250ms`, `5s`, `1.5m`, `2h` and `7d`.
public final class TimeSpan {
    private static final Pattern TIME = Pattern.compile("(\\d{1,9}(?:\\.\\d{1,9})?)\\h*(ms|s|m|min|h|d)");
    private static final Map<String, Long> MILLIS = Map.of("ms", 1L, "s", 1000L, "m", 60_000L, "min", 60_000L, "h", 3_600_000L,
            "d", 86_400_000L);

    private TimeSpan() {
    }

    /// The time that `text` names.
    ///
    /// @throws IllegalArgumentException if it has no unit, or is no whole number of milliseconds
    public static Duration parse(String text) {
        Matcher time = TIME.matcher(text.strip().toLowerCase(Locale.ROOT));
        if (!time.matches()) {
            throw new IllegalArgumentException(text + " is no time; write it as 250ms, 5s, 1.5m, 2h or 7d");
        }
        BigDecimal millis = new BigDecimal(time.group(1)).multiply(BigDecimal.valueOf(Objects.requireNonNull(MILLIS.get(time.group(2)))));
        if (millis.stripTrailingZeros().scale() > 0) {
            throw new IllegalArgumentException(text + " is no whole number of milliseconds");
        }
        return Duration.ofMillis(millis.longValueExact());
    }
}
