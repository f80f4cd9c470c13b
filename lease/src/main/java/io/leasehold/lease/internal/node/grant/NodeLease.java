package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.internal.node.fabric.Opening;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.node.memory.Claim;
import org.jspecify.annotations.Nullable;

/// What a node knows of a lease, from its request on. It belongs to the [LeaseShard] of its session, and only [LeaseRegister],
/// [LeaseCommit] and `Activation` change it. There may be one for each block of a map, so each field counts.
///
/// Once it has ended, the register uses the object for another lease unless it is [#isReferred].
public final class NodeLease extends Claim {
    /// The life of a lease.
    public enum State {
        /// It claims no range: it has just been asked for, or waits for its session to activate a data queue pair.
        STALLED,
        /// It waits for conflicting leases to end, and for conflicting requests that came before it.
        WAITING,
        /// It holds its range, and the next commit grants it.
        READY,
        /// Its word is being set and its range opened; the client knows nothing of it.
        BEGINNING,
        /// Granted.
        LIVE,
        /// To be ended by the next commit, unless that finds that the client has extended it.
        ENDING,
        /// Its key is dead, or it was refused.
        ENDED
    }

    NodeSession session;
    public Allocation space;
    public LeaseTerms terms;
    public State state;
    /// Its request, until that has been granted.
    @Nullable LeaseDemand demand;
    /// Runs when it has ended, whatever it ends for.
    @Nullable Runnable onEnded;
    /// What opens its range, if something does: nothing between the loss of a queue pair and the next activation.
    public @Nullable Opening opening;
    int word;
    int era;
    /// The units that its word held when the node last looked.
    int units;
    /// Its place among the [Deadlines], and its neighbours there.
    int place = Deadlines.NO_PLACE;
    @Nullable NodeLease dueBefore;
    @Nullable NodeLease dueAfter;
    long beginNanos;
    /// Whether it ends even if the client has extended it.
    boolean forced;
    /// Whether the node ends it without its holder knowing.
    boolean isRevoked;
    /// Whether its deadline cannot move any more: the node has closed its word.
    boolean isFinal;
    /// Whether an upgrade of it was ever asked for, which may still be waiting.
    boolean hasUpgrades;

    NodeLease(LeaseDemand demand, Allocation space, long offset, long lengthBytes, LeaseTerms terms) {
        reset(demand, space, offset, lengthBytes, terms);
    }

    /// Makes it a lease that has just been asked for.
    final void reset(LeaseDemand newDemand, Allocation newSpace, long offset, long lengthBytes, LeaseTerms newTerms) {
        setRange(offset, lengthBytes);
        demand = newDemand;
        session = newDemand.session;
        space = newSpace;
        terms = newTerms;
        state = State.STALLED;
        forced = false;
        isRevoked = false;
        isFinal = false;
    }

    @Override
    public LeaseMode mode() {
        return terms.mode();
    }

    /// Whether a request may still look at it after its end.
    boolean isReferred() {
        return demand != null || hasUpgrades;
    }

    /// Whether the node has not decided to end it. One that is due may have been extended.
    public boolean mayLiveOn() {
        return !forced && (state == State.LIVE || state == State.ENDING);
    }

    /// When it ends if its word holds `wordUnits`.
    long deadlineNanos(int wordUnits) {
        return beginNanos + terms.nanosOf(wordUnits);
    }
}
