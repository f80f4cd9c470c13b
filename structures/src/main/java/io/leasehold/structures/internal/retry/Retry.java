package io.leasehold.structures.internal.retry;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// The one loop that waits for a node. It keeps the interrupt status.
///
/// @param what the operation, for messages
public record Retry(String what, TimeLimit limit, Pacing pacing) {
    /// The policy for a step that must take effect at most once. Such a step renews its own leases, so an expired lease reaches this policy
    /// only when a session has ended.
    public static final Policy AT_MOST_ONCE = (failure, _) -> isOutage(failure) || failure instanceof LeaseExpiredException;
    /// The same for a step that may run again when it is in doubt.
    public static final Policy REPEATABLE = (failure, deadline) ->
            failure instanceof OutcomeUnknownException ? !deadline.isOver() : AT_MOST_ONCE.retries(failure, deadline);

    private static final long PAUSE_MIN_NANOS = 500_000;
    private static final long PAUSE_MAX_NANOS = 50_000_000;

    /// Chooses the failures after which a step runs again. At the deadline, the loop reports such a failure as one without effect.
    public interface Policy {
        boolean retries(LeaseException failure, RetryDeadline deadline);
    }

    /// Whether the operation had no effect, and can succeed when the node is back.
    public static boolean isOutage(LeaseException failure) {
        return failure instanceof NodeUnavailableException && failure.isRetryable() && failure.effect() == LeaseException.Effect.NONE;
    }

    /// Runs `step` until it succeeds. The time counts from its first failure, which a long pause of this process may have caused.
    public <T extends @Nullable Object> T run(Policy policy, Supplier<T> step) {
        try {
            return step.get();
        } catch (LeaseException e) {
            return after(e, start(), policy, step);
        }
    }

    public RetryDeadline start() {
        return limit.start(pacing, what);
    }

    /// As [#run], for a caller that has made the first attempt itself.
    public static <T extends @Nullable Object> T after(LeaseException first, RetryDeadline deadline, Policy policy, Supplier<T> step) {
        LeaseException failure = first;
        for (int pauses = 0;; pauses++) {
            // A policy may take its time to remove the obstacle, and the step then gets another attempt.
            boolean isOver = deadline.isOver();
            if (!policy.retries(failure, deadline)) {
                throw failure;
            }
            if (isOver) {
                throw deadline.giveUp(failure);
            }
            deadline.pacing().backOff(pauses, PAUSE_MIN_NANOS, Math.clamp(deadline.remainingNanos(), PAUSE_MIN_NANOS, PAUSE_MAX_NANOS));
            try {
                return step.get();
            } catch (LeaseException e) {
                failure = e;
            }
        }
    }
}
