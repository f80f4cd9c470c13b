package io.leasehold.structures.internal.memory;

import io.leasehold.lease.LeaseException;
import io.leasehold.lease.OutcomeUnknownException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Counts the changes of an operation with many steps, so that its failure does not claim that nothing was changed. Thread-safe.
public final class BulkChange {
    private final AtomicLong count = new AtomicLong();

    private BulkChange() {
    }

    /// Runs `steps`, and returns how many changes they have noted.
    public static long run(Consumer<BulkChange> steps) {
        BulkChange bulk = new BulkChange();
        try {
            steps.accept(bulk);
            return bulk.count();
        } catch (LeaseException e) {
            throw bulk.count() > 0 ? e.afterPartialEffect() : e;
        }
    }

    /// Notes the result of one step.
    public void note(boolean hasChanged) {
        note(hasChanged ? 1 : 0);
    }

    /// Notes a step with any number of changes.
    public void note(int changes) {
        count.addAndGet(changes);
    }

    /// The changes that were noted so far.
    public long count() {
        return count.get();
    }

    /// Returns the one of two failures that the caller has to know, which is an unknown outcome if there is one. Both may be the same
    /// object, since one broken connection leaves all operations in flight in doubt.
    public static RuntimeException joined(@Nullable RuntimeException first, RuntimeException other) {
        if (first == null || first.equals(other)) {
            return other;
        }
        boolean isOther = other instanceof OutcomeUnknownException && !(first instanceof OutcomeUnknownException);
        RuntimeException worse = isOther ? other : first;
        worse.addSuppressed(isOther ? first : other);
        return worse;
    }
}
