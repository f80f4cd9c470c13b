package io.leasehold.lease.internal.node.memory;

import java.util.function.BooleanSupplier;

/// Keeps exclusive leases off a lock's memory while the lock is held in another way. Thread-safe.
public interface LeaseGate {
    /// Decides on a lease that has already claimed its range, so that either it sees the other holder or the other holder sees it.
    ///
    /// @param hasLease whether the session has a lease on the memory already
    /// @param patienceEndsNanos until when the lease goes on asking
    boolean admits(BooleanSupplier hasLease, long patienceEndsNanos);

    /// Whether nobody is known to hold or await the lock, which an earlier run or another node may have granted.
    boolean isUndecided();
}
