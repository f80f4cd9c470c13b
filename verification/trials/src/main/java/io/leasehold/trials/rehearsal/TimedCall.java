package io.leasehold.trials.rehearsal;

import io.leasehold.lease.LeaseException;
import java.time.Duration;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Tells the judge of a failure that it comes from a call which takes a time. The failure suppresses it.
final class TimedCall extends RuntimeException {
    private static final long serialVersionUID = 1;
    /// A call that gives up uses all but the last fifth of its grace of a second.
    private static final long GRACE_NANOS_MIN = 750_000_000;

    final boolean isOffer;
    /// Whether it has used up its time and its grace.
    final boolean isOverdue;

    /// @param overrunNanos how long it has gone on after its time or an interrupt
    TimedCall(boolean isOffer, long overrunNanos) {
        super("a timed call, " + overrunNanos / 1_000_000 + " ms after its time", null, false, false);
        this.isOffer = isOffer;
        isOverdue = overrunNanos >= GRACE_NANOS_MIN;
    }

    /// Makes a call that takes an element, a job or a lock. It returns `null` after an interrupt.
    static <T> @Nullable T take(Duration time, RehearsedQueue.Blocking<T> call) {
        return run(false, time, call);
    }

    static boolean offer(Duration time, RehearsedQueue.Blocking<Boolean> call) {
        return Boolean.TRUE.equals(run(true, time, call));
    }

    private static <T> @Nullable T run(boolean isOffer, Duration time, RehearsedQueue.Blocking<T> call) {
        long begin = Span.now();
        try {
            return RehearsedQueue.interruptibly(call);
        } catch (LeaseException e) {
            e.addSuppressed(new TimedCall(isOffer, Span.now() - begin - (Thread.currentThread().isInterrupted() ? 0 : time.toNanos())));
            throw e;
        }
    }

    static Optional<TimedCall> of(RuntimeException failure) {
        return Stream.of(failure.getSuppressed()).filter(TimedCall.class::isInstance).map(TimedCall.class::cast).findFirst();
    }

    /// Whether a consumer or a close reports the doubt of a request that an earlier consumer has left, or of its give-back.
    static boolean isLateDoubt(RuntimeException failure) {
        return String.valueOf(failure.getMessage()).matches("(?s).*(in doubt after an earlier caller left|were not delivered).*");
    }
}
