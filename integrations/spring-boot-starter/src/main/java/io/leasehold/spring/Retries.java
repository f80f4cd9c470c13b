package io.leasehold.spring;

import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.OutcomeUnknownException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Repeats the steps of a request on sessions, within bounds.
final class Retries {
    private static final int DOUBTS_MAX = 3;
    /// Their pauses add up to two seconds.
    private static final int RACES_MAX = 200;
    private static final long PAUSE_STEP_NANOS = 100_000;

    private Retries() {
    }

    /// Runs a step that does no harm if it runs twice.
    static <T> T despiteDoubts(Supplier<T> step) {
        for (int doubts = 1;; doubts++) {
            try {
                return step.get();
            } catch (OutcomeUnknownException e) {
                if (doubts == DOUBTS_MAX) {
                    throw e;
                }
            }
        }
    }

    /// Runs a compare-and-set until it wins.
    ///
    /// @param attempt returns `null` if another writer has come first
    static <T> T untilWon(String what, Supplier<@Nullable T> attempt) {
        for (int races = 0; races < RACES_MAX; races++) {
            T result = attempt.get();
            if (result != null) {
                return result;
            }
            LockSupport.parkNanos(races * PAUSE_STEP_NANOS);
        }
        throw LeaseConflictException.of("other requests have changed " + what + " " + RACES_MAX + " times in a row, and this one has not;"
                + " it may be retried", null);
    }
}
