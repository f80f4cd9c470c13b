package io.leasehold.lease.internal.node.grant;

/// A part of a mutant of `PublishedFaultsTest`, which cannot see this package's classes.
public final class StaleDeadlines {
    private StaleDeadlines() {
    }

    /// Leaves a lease the deadline that the last user of its object had.
    public static void setUnlessSet(Deadlines deadlines, NodeLease lease, long nanos) {
        if (lease.place == Deadlines.NO_PLACE && lease.dueBefore == null) {
            deadlines.set(lease, nanos);
        }
    }
}
