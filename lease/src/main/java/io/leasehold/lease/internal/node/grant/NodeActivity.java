package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.NodeReport;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.settings.LeaseEvents;
import java.util.List;
import java.util.function.ToLongFunction;

/// Counts what one partition of a node does, and tells the flight recorder.
public final class NodeActivity {
    private final int node;
    private long sessionsBegun;
    private long sessionsSilent;
    private long grants;
    private long extensions;
    private long expiries;
    private long ends;
    private long conflicts;
    private long refusals;
    private long recoveries;

    NodeActivity(int node) {
        this.node = node;
    }

    public void sessionBegan() {
        sessionsBegun++;
    }

    public void sessionFellSilent() {
        sessionsSilent++;
    }

    void granted(NodeLease lease) {
        grants++;
        LeaseEvents.granted(node, lease.id(), lease.session.principal, lease.offset(), lease.lengthBytes(), lease.terms.mode(),
                lease.terms.unitNanos() * lease.terms.units());
    }

    /// The lease was due, and its client had extended it.
    void foundExtended() {
        extensions++;
    }

    /// The lease can be extended no more.
    void ended(NodeLease lease) {
        if (lease.forced) {
            ends++;
        } else {
            expiries++;
            LeaseEvents.expired(node, lease.id(), lease.session.principal);
        }
    }

    public void refused(Reason reason, String detail) {
        if (reason == Reason.CONFLICT) {
            conflicts++;
        } else {
            refusals++;
        }
        LeaseEvents.refused(node, reason, detail);
    }

    /// A session goes on on another data queue pair.
    public void recovered() {
        recoveries++;
    }

    /// The sums over all partitions.
    public static NodeReport.Activity report(List<NodeActivity> all) {
        ToLongFunction<ToLongFunction<NodeActivity>> sum = count -> all.stream().mapToLong(count).sum();
        return new NodeReport.Activity(sum.applyAsLong(one -> one.sessionsBegun), sum.applyAsLong(one -> one.sessionsSilent),
                sum.applyAsLong(one -> one.grants), sum.applyAsLong(one -> one.extensions), sum.applyAsLong(one -> one.expiries),
                sum.applyAsLong(one -> one.ends), sum.applyAsLong(one -> one.conflicts), sum.applyAsLong(one -> one.refusals),
                sum.applyAsLong(one -> one.recoveries));
    }
}
