package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.internal.node.fabric.LeaseTerms;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.protocol.ControlMessage.Granted;
import io.leasehold.lease.internal.protocol.ControlMessage.GrantedAll;
import io.leasehold.lease.internal.protocol.ControlMessage.OtherGrant;
import io.leasehold.lease.internal.protocol.ControlMessage.Reply;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// A client's request for one lease or several, which is answered once: when all are granted, or when the first is refused. Touched by
/// the control thread alone, and changed by [LeaseRegister] only.
public final class LeaseDemand {
    /// One of the leases.
    ///
    /// @param base the lease that it upgrades
    public record Wanted(Allocation space, LeaseTerms terms, @Nullable NodeLease base) {
        public Wanted(Allocation space, LeaseTerms terms) {
            this(space, terms, null);
        }
    }

    /// Learns how a request ends, before its client does. It may be called in the middle of a commit.
    @FunctionalInterface
    public interface Outcome {
        Outcome IGNORED = _ -> { };

        void decided(boolean isGranted);
    }

    final NodeSession session;
    final long requestId;
    final Outcome outcome;
    /// One for each lease, in the order of the request; fewer as long as not all were looked at.
    final List<PendingGrant> grants;
    private int left;
    private boolean over;

    LeaseDemand(NodeSession session, long requestId, int count, Outcome outcome) {
        this.outcome = outcome;
        this.session = session;
        this.requestId = requestId;
        left = count;
        grants = new ArrayList<>(count);
    }

    /// Whether it was answered.
    boolean isOver() {
        return over;
    }

    /// One of its leases was refused.
    ///
    /// @return whether that is the first
    boolean refuse() {
        boolean first = !over;
        over = true;
        return first;
    }

    /// One more of its leases lives.
    ///
    /// @return whether that was the last, so that [#reply] can be sent
    boolean grant() {
        over = --left == 0;
        return over;
    }

    /// What the client is told when all live.
    Reply reply(long nowNanos) {
        NodeLease lease = lease(0);
        LeaseTerms terms = lease.terms;
        Granted first = new Granted(lease.id, terms.offset(), terms.lengthBytes(), key(lease), session.generation, lease.word, lease.era,
                lease.beginNanos, terms.unitNanos(), terms.units(), lease.endNanos, nowNanos);
        if (grants.size() == 1) {
            return first;
        }
        List<OtherGrant> others = new ArrayList<>(grants.size() - 1);
        for (int i = 1; i < grants.size(); i++) {
            NodeLease other = lease(i);
            others.add(new OtherGrant(other.id, key(other), other.word, other.era, other.beginNanos));
        }
        return new GrantedAll(first, others);
    }

    private NodeLease lease(int position) {
        return Objects.requireNonNull(grants.get(position).lease);
    }

    /// The key that the lease has now: an activation may have changed it while others were waited for, or its deadline have passed.
    private static int key(NodeLease lease) {
        return lease.opening == null ? 0 : lease.opening.key();
    }
}
