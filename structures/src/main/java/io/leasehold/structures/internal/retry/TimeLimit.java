package io.leasehold.structures.internal.retry;

import com.google.common.collect.Comparators;
import java.time.Duration;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// How long the operations of a handle may take.
///
/// @param setting what a user changes it with; empty if it is fixed
public record TimeLimit(Duration length, String setting) {
    public static final TimeLimit DEFAULT = fixed(Duration.ofSeconds(10));
    private static final ScopedValue<Duration> CUT = ScopedValue.newInstance();

    public static TimeLimit fixed(Duration length) {
        return new TimeLimit(length, "");
    }

    /// Runs an operation that has a better way out than to wait. No timeout that it starts on this thread lasts longer than `most`.
    public static <T extends @Nullable Object> T cutTo(Duration most, Supplier<T> operation) {
        return ScopedValue.where(CUT, most).call(operation::get);
    }

    /// Returns a part of this thread's operation for another thread to run, under the same [cut][#cutTo].
    public static Runnable handOver(Runnable part) {
        ScopedValue.Carrier cut = CUT.isBound() ? ScopedValue.where(CUT, CUT.get()) : null;
        return cut == null ? part : () -> cut.run(part);
    }

    /// How long the calling thread may wait.
    public Duration allowed() {
        return CUT.isBound() ? Comparators.min(length, CUT.get()) : length;
    }

    /// Starts the timeout of the operation `what`.
    public RetryDeadline start(Pacing pacing, String what) {
        Duration allowed = allowed();
        // Raising the setting would not help against a cut.
        return new RetryDeadline(what, allowed.equals(length) ? setting : "", pacing, pacing.clock().getAsLong(), Durations.nanos(allowed),
                true);
    }

    /// As [#start], for a timeout that other operations share, and that [#cutTo] must not shorten.
    public RetryDeadline startWhole(Pacing pacing, String what) {
        return new RetryDeadline(what, setting, pacing, pacing.clock().getAsLong(), Durations.nanos(length), true);
    }

    /// As [#start], for an operation that counts its retries.
    public RetryBudget budget(Pacing pacing, String what) {
        return new RetryBudget(start(pacing, what));
    }
}
