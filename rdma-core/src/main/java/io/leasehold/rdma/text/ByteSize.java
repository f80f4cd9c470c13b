package io.leasehold.rdma.text;

import java.math.BigDecimal;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/// Parses sizes such as `512m`, `2GB`, `2 GiB` and `1.5g`.
///
/// As in the JVM's `-Xmx`, every unit is a power of 1024 and letter case does not matter.
public final class ByteSize {
    private static final Pattern SIZE = Pattern.compile("(\\d{1,19}|\\d{0,19}\\.\\d{1,19})\\h*(b|[kmgt]i?b?)?");
    private static final String UNITS = "bkmgt";
    private static final long MEBIBYTE = 1 << 20;

    private ByteSize() {
    }

    /// The number of bytes that `text` names; a number without a unit counts bytes.
    ///
    /// @throws IllegalArgumentException if it is not a size, not a whole number of bytes, or above `maxBytes`
    public static long parse(String text, long maxBytes) {
        BigDecimal bytes = exactBytes(text, 1);
        if (!isWholeBetween(bytes, 0, maxBytes)) {
            throw new IllegalArgumentException(text + " is no whole number of bytes up to " + maxBytes);
        }
        return bytes.longValueExact();
    }

    /// The number of MiB that the value of a command-line option names.
    ///
    /// @param option the name of the option, for messages
    /// @param bareUnitBytes the unit of a number that has none
    /// @throws IllegalArgumentException if it is not a size, not a whole number of MiB, or out of range
    public static int parseMebibytes(String option, String text, long bareUnitBytes, int minMebibytes, int maxMebibytes) {
        BigDecimal mebibytes;
        try {
            mebibytes = exactBytes(text, bareUnitBytes).divide(BigDecimal.valueOf(MEBIBYTE));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(option + " " + e.getMessage(), e);
        }
        if (!isWholeBetween(mebibytes, minMebibytes, maxMebibytes)) {
            throw new IllegalArgumentException(option + " " + text + " is no multiple of 1 MiB between " + format(minMebibytes) + " and "
                    + format(maxMebibytes) + "; the nearest is "
                    + Math.clamp(Math.round(mebibytes.doubleValue()), minMebibytes, maxMebibytes) + "m");
        }
        return mebibytes.intValueExact();
    }

    private static BigDecimal exactBytes(String text, long bareUnitBytes) {
        Matcher size = SIZE.matcher(text.strip().toLowerCase(Locale.ROOT));
        if (!size.matches()) {
            throw new IllegalArgumentException(text + " is no size; write it as 512m, 2GiB or 1.5g");
        }
        String unit = size.group(2);
        long unitBytes = unit == null ? bareUnitBytes : 1L << (10 * UNITS.indexOf(unit.charAt(0)));
        return new BigDecimal(size.group(1)).multiply(BigDecimal.valueOf(unitBytes));
    }

    private static boolean isWholeBetween(BigDecimal number, long min, long max) {
        return number.stripTrailingZeros().scale() <= 0 && number.compareTo(BigDecimal.valueOf(min)) >= 0
                && number.compareTo(BigDecimal.valueOf(max)) <= 0;
    }

    private static String format(int mebibytes) {
        return mebibytes % 1024 == 0 ? mebibytes / 1024 + " GiB" : mebibytes + " MiB";
    }
}
