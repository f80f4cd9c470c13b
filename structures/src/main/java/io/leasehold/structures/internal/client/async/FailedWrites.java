package io.leasehold.structures.internal.client.async;

import io.leasehold.lease.OutcomeUnknownException;
import org.jspecify.annotations.Nullable;

/// Counts writes that have failed, for a close to report. Thread-safe.
final class FailedWrites {
    private int count;
    private int doubtful;
    private @Nullable Throwable first;

    synchronized void add(Throwable failure) {
        count++;
        doubtful += AsyncOperation.isInDoubt(failure) ? 1 : 0;
        first = first != null ? first : failure;
    }

    synchronized void addUnfinished() {
        count++;
        doubtful++;
    }

    /// Counts a failure until the program asks `future` for its outcome.
    void addUnlessAsked(OperationFuture<?> future, Throwable failure) {
        add(failure);
        future.whenAsked(() -> remove(failure));
    }

    private synchronized void remove(Throwable failure) {
        count--;
        doubtful -= AsyncOperation.isInDoubt(failure) ? 1 : 0;
        first = count == 0 ? null : first;
    }

    /// Returns `null` if there are none.
    synchronized @Nullable OutcomeUnknownException report(String name) {
        return count == 0 ? null : OutcomeUnknownException.of(name + " is closed, but " + count + " of its asynchronous writes have failed"
                + " or were not finished, of which " + doubtful + " may have taken effect; their futures tell which", first);
    }
}
