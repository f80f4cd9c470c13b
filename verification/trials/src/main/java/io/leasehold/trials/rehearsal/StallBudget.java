package io.leasehold.trials.rehearsal;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// Counts the stalls in which timed calls have given up although the schedule had no fault, and allows a run only a few. Thread-safe.
///
/// A busy machine or disk stalls seldom, and then for all callers at once, whereas a defect stalls again and again. So a failure belongs
/// to the last stall if its call was running by then, or if no call of its structure has succeeded since that structure's last failure.
final class StallBudget {
    private static final int STALLS_PER_RUN = 2;
    /// A long run may have one more stall for so many operations.
    private static final int OPERATIONS_PER_STALL = 5000;

    private final Map<RehearsedStructure<?>, Long> operationsAtFailure = new HashMap<>();
    private int stalls;
    private long noticedNanos = Long.MIN_VALUE;
    private @Nullable AssertionError last;

    synchronized void note(RehearsedStructure<?> subject, RuntimeException failure, Span call) {
        long operations = subject.operations.sum();
        Long before = operationsAtFailure.put(subject, operations);
        if (call.begin > noticedNanos && (before == null || before != operations)) {
            stalls++;
            noticedNanos = call.end();
            last = new AssertionError("the last has met " + subject + " in a call from " + call, failure);
        }
    }

    synchronized int stalls() {
        return stalls;
    }

    /// Throws if there were too many stalls for a run of so many operations.
    synchronized void check(long operations) {
        long allowed = STALLS_PER_RUN + operations / OPERATIONS_PER_STALL;
        if (stalls > allowed) {
            throw new AssertionError("timed calls have stalled " + stalls + " times without a fault, and " + operations
                    + " operations allow " + allowed, last);
        }
    }
}
