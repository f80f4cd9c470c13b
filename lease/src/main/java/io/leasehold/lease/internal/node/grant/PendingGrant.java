package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.internal.node.fabric.LeaseTerms;
import io.leasehold.lease.internal.node.grant.RangeLocks.Claim;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.time.TimingWheel.Timer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// A lease that was asked for, by a request that is in order, on its way to be granted. Touched by the control thread alone, and changed by
/// [LeaseRegister] only.
final class PendingGrant {
    /// Where the request is.
    enum State {
        /// It waits for conflicting leases to end, and for conflicting requests that came before it.
        WAITING,
        /// It waits for its session to activate a data queue pair, and claims no range meanwhile.
        STALLED,
        /// It holds its range, and the next commit grants it.
        READY,
        /// It was granted, or refused, itself or with others of its request.
        ANSWERED
    }

    final LeaseDemand demand;
    final NodeSession session;
    final Allocation space;
    final LeaseTerms terms;
    /// The lease that it upgrades.
    final @Nullable NodeLease base;
    final long patienceEndsNanos;
    final Timer<Runnable> timer;
    State state = State.WAITING;
    /// How often its range could not be opened.
    int failedOpenings;
    @Nullable Claim<PendingGrant> claim;
    /// What came of it.
    @Nullable NodeLease lease;

    PendingGrant(LeaseDemand demand, LeaseDemand.Wanted wanted, long patienceEndsNanos, Consumer<PendingGrant> patienceOver) {
        this.demand = demand;
        session = demand.session;
        space = wanted.space();
        terms = wanted.terms();
        base = wanted.base();
        this.patienceEndsNanos = patienceEndsNanos;
        timer = new Timer<>(() -> patienceOver.accept(this));
    }
}
