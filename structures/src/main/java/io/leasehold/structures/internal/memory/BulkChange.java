package io.leasehold.structures.internal.memory;

import io.leasehold.lease.LeaseException;
import java.util.function.Consumer;

/// Counts the changes of an operation with many steps, so that its failure does not claim that nothing was changed. Not thread-safe.
public final class BulkChange {
    private long count;

    private BulkChange() {
    }

    /// Runs `steps`, and returns how many changes they have noted.
    public static long run(Consumer<BulkChange> steps) {
        BulkChange bulk = new BulkChange();
        try {
            steps.accept(bulk);
            return bulk.count;
        } catch (LeaseException e) {
            throw bulk.count > 0 ? e.afterPartialEffect() : e;
        }
    }

    /// Notes the result of one step.
    public void note(boolean hasChanged) {
        count += hasChanged ? 1 : 0;
    }

    /// Notes a step with any number of changes.
    public void note(int changes) {
        count += changes;
    }

    /// The changes that were noted so far.
    public long count() {
        return count;
    }
}
