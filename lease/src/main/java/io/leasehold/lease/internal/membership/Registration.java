package io.leasehold.lease.internal.membership;

import io.leasehold.rdma.EndpointAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// What a memory node says about itself on the board of its cluster, under [#name(int)], as a line that people can read too:
///
/// ```
/// leasehold-node-1 NUMBER ADDRESS EPOCH MEMORY PERIOD BEAT
/// ```
/// EPOCH is in hexadecimal digits, MEMORY in bytes, PERIOD in milliseconds. BEAT grows by one each PERIOD: the lease on the
/// registration, which whoever looks sees renewed. Under [#INDEX] are the numbers of all nodes, separated by commas.
public record Registration(int number, EndpointAddress address, long epoch, long memoryBytes, Duration period, long beat) {
    /// Where the numbers are.
    public static final String INDEX = "members";
    public static final Duration PERIOD_MIN = Duration.ofMillis(10);
    static final Duration PERIOD_MAX = Duration.ofMinutes(1);

    private static final String FORMAT = "leasehold-node-1";
    private static final int FIELDS = 7;

    /// Checks the ranges.
    public Registration {
        if (period.compareTo(PERIOD_MIN) < 0 || period.compareTo(PERIOD_MAX) > 0) {
            throw new IllegalArgumentException("a period of " + period + " is outside " + PERIOD_MIN + " to " + PERIOD_MAX);
        }
    }

    /// Where the node `number` registers.
    public static String name(int number) {
        return "member/" + number;
    }

    public byte[] encode() {
        String line = String.join(" ", FORMAT, Integer.toString(number), address.toString(), Long.toHexString(epoch),
                Long.toString(memoryBytes), Long.toString(period.toMillis()), Long.toString(beat));
        return line.getBytes(StandardCharsets.UTF_8);
    }

    /// Reads what [#encode] made.
    ///
    /// @return `null` if it is something else: anybody can write to a board
    public static @Nullable Registration decode(byte[] bytes) {
        String[] fields = new String(bytes, StandardCharsets.UTF_8).split(" ");
        if (fields.length != FIELDS || !fields[0].equals(FORMAT)) {
            return null;
        }
        try {
            int number = Integer.parseInt(fields[1]);
            return number < 0 || number > 1023 ? null
                    : new Registration(number, EndpointAddress.parse(fields[2]), Long.parseUnsignedLong(fields[3], 16),
                            Long.parseLong(fields[4]), Duration.ofMillis(Long.parseLong(fields[5])), Long.parseLong(fields[6]));
        } catch (IllegalArgumentException e) {
            return null;
        }
    }

    /// The same, one period later.
    public Registration next() {
        return new Registration(number, address, epoch, memoryBytes, period, beat + 1);
    }
}
