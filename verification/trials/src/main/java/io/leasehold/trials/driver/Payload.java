package io.leasehold.trials.driver;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Objects;
import java.util.SplittableRandom;

/// Values whose every byte follows from their owner, their version and their length, so that a reader detects any damage.
public final class Payload {
    public static final int BYTES_MIN = 32;

    private Payload() {
    }

    public static byte[] of(long owner, long version, int bytes) {
        byte[] value = new byte[bytes];
        new SplittableRandom(Objects.hash(owner, version, bytes)).nextBytes(value);
        ByteBuffer.wrap(value).putLong(version);
        return value;
    }

    /// Returns the version of a value.
    ///
    /// @throws IllegalStateException if the value is damaged or has another owner
    public static long version(long owner, byte[] value) {
        long version = value.length < BYTES_MIN ? -1 : ByteBuffer.wrap(value).getLong();
        if (version < 0 || !Arrays.equals(value, of(owner, version, value.length))) {
            throw new IllegalStateException("a value of " + value.length + " bytes for " + owner + " is damaged: version " + version);
        }
        return version;
    }
}
