package io.leasehold.replication.raft;

import java.util.OptionalLong;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/// The time for the entries of one group. Thread-safe.
///
/// It follows the wall clocks of most members, and never goes back. If the log is ahead of those clocks, as after a single node's wrong
/// date, it goes on by this node's monotonic clock instead of waiting for them.
final class LogClock {

    /// Time stands still while the log leads the wall clocks by at most this much. Otherwise mere jitter in the readings could switch the
    /// log to a monotonic clock that runs fast.
    private static final long JITTER_MICROS = 1_000_000;

    private final Supplier<OptionalLong> majorityMicros;
    private final LongSupplier logMicros;
    private final LongSupplier clock;
    // Guarded by this.
    private long lastMicros;
    private long lastNanos;

    /// @param logMicros the time of the last entry that this node has applied
    LogClock(Supplier<OptionalLong> majorityMicros, LongSupplier logMicros, LongSupplier clock) {
        this.majorityMicros = majorityMicros;
        this.logMicros = logMicros;
        this.clock = clock;
        lastNanos = clock.getAsLong();
    }

    /// Whether the node has compared enough clocks. Until then the time stands still.
    boolean isSet() {
        return majorityMicros.get().isPresent();
    }

    synchronized long micros() {
        long elapsedMicros = (clock.getAsLong() - lastNanos) / 1000;
        lastNanos += elapsedMicros * 1000;
        long wallMicros = majorityMicros.get().orElse(lastMicros);
        boolean isAhead = lastMicros - wallMicros > JITTER_MICROS;
        lastMicros = Math.max(isAhead ? lastMicros + elapsedMicros : Math.max(lastMicros, wallMicros), logMicros.getAsLong());
        return lastMicros;
    }

    /// Whether only the log remembers how much time has passed, so that a restart would lose what has passed since the last entry.
    boolean isAhead() {
        long nowMicros = micros();
        return nowMicros - majorityMicros.get().orElse(nowMicros) > JITTER_MICROS;
    }
}
