package io.leasehold.replication.raft;

import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import org.apache.ratis.server.DivisionInfo;
import org.jspecify.annotations.Nullable;

/// The leader's part of the rule for one-sided reads: it grants authorities, and it does nothing while one of an earlier leader may last.
/// `authority.pml` among the tests is the model of this rule. Only the proposer passes it, and any thread may ask for the authority.
final class Gate {
    /// Fail-over may take this much longer, and a group with readers logs an entry at each half of it.
    static final long AUTHORITY_NANOS = TimeUnit.MILLISECONDS.toNanos(700);
    /// The clocks of two nodes may differ in rate by 1 %.
    private static final long WAIT_NANOS = AUTHORITY_NANOS + AUTHORITY_NANOS / 50;
    private static final long POLL_NANOS = 1_000_000;

    private final Replica replica;
    private final LongSupplier clock;
    private long passedTerm = -1;
    private volatile @Nullable Authority authority;

    /// Until `untilNanos`, no later term acknowledges a write.
    record Authority(long term, long untilNanos) {
    }

    Gate(Replica replica, LongSupplier clock) {
        this.replica = replica;
        this.clock = clock;
    }

    /// Waits until this node may propose, and returns its term; -1 if it does not lead.
    long pass(DivisionInfo role) {
        while (role.isLeader() && role.isAlive() && !Thread.currentThread().isInterrupted()) {
            long term = role.getCurrentTerm();
            // A leader begins its term with an entry, so it has applied all earlier ones when it has applied that.
            if (term == passedTerm || (role.isLeaderReady() && replica.getLastAppliedTermIndex().getTerm() == term && hasWaited())) {
                passedTerm = term;
                return term;
            }
            LockSupport.parkNanos(POLL_NANOS);
        }
        return -1;
    }

    private boolean hasWaited() {
        OptionalLong last = replica.authorisedNanos();
        return last.isEmpty() || clock.getAsLong() - last.getAsLong() >= WAIT_NANOS;
    }

    /// Notes that this node has applied an authority of its own.
    ///
    /// @param proposedNanos a time before it appended that, and hence before any other node applied it
    void grant(long term, long proposedNanos) {
        authority = new Authority(term, proposedNanos + AUTHORITY_NANOS);
    }

    /// The latest authority, which may have ended.
    @Nullable Authority authority() {
        return authority;
    }
}
