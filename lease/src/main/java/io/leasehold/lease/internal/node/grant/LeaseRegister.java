package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.node.fabric.LeaseTerms;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.node.memory.NodeHeap;
import io.leasehold.lease.internal.protocol.ControlCodec;
import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.lease.internal.protocol.ControlMessage.Range;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.RefusedException;
import io.leasehold.lease.internal.time.TimingWheel;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// All leases of a node and all requests for leases, and the way from the one to the other, where `==>` is the work of a commit:
///
/// ```
///   STALLED <--> WAITING --> READY ==> LIVE --> ENDING ==> ENDED
///                                        ^         ‖
///                                        +=========+  the client had extended it in time
/// ```
///
/// Handlers only move leases and requests between these states; [LeaseCommit] does what the queued ones need of the device, for
/// all of them together. For the control thread.
public final class LeaseRegister {
    /// Most leases that one round of a commit ends, and most that it begins.
    public static final int ROUND_MAX = 1024;
    private static final long EXACT_NANOS = 1_000_000_000;
    private static final int LATE_SHIFT = 10;

    private final NodeOptions options;
    private final LongSupplier clock;
    private final TimingWheel<Runnable> wheel;
    private final RangeLocks<PendingGrant> locks;
    private final NodeActivity activity;
    private final Map<Long, NodeLease> leases = new HashMap<>();
    private final ArrayDeque<PendingGrant> ready = new ArrayDeque<>();
    private final ArrayDeque<NodeLease> ending = new ArrayDeque<>();
    private final List<NodeLease> expiring = new ArrayList<>();
    private final Consumer<PendingGrant> patienceOver = this::patienceOver;
    private final Consumer<NodeLease> due = this::due;
    private long lastId;

    /// @param chance balances the table of locks; unknown to clients
    public LeaseRegister(NodeOptions options, TimingWheel<Runnable> wheel, RandomGenerator chance) {
        this.options = options;
        this.wheel = wheel;
        locks = new RangeLocks<>(chance);
        clock = options.clock();
        activity = new NodeActivity(options.node());
    }

    /// What the node has done.
    public NodeActivity activity() {
        return activity;
    }

    /// Leases that have begun and not ended.
    public int size() {
        return leases.size();
    }

    /// Ranges that are held or waited for.
    public int claims() {
        return locks.size();
    }

    // ---- requests for leases

    /// Takes a request for leases, which will be answered in its time.
    public void request(NodeSession session, long requestId, List<LeaseDemand.Wanted> wanted, long patienceNanos,
            LeaseDemand.Outcome outcome) {
        LeaseDemand demand = new LeaseDemand(session, requestId, wanted.size(), outcome);
        long patienceEndsNanos = clock.getAsLong() + patienceNanos;
        for (int i = 0; i < wanted.size() && !demand.isOver(); i++) {
            PendingGrant grant = new PendingGrant(demand, wanted.get(i), patienceEndsNanos, patienceOver);
            if (grant.base != null) {
                grant.base.hasUpgrades = true;
            }
            demand.grants.add(grant);
            session.grants.add(grant);
            submit(grant);
        }
    }

    private void submit(PendingGrant grant) {
        if (!grant.session.isActive()) {
            stall(grant);
            return;
        }
        NodeLease base = grant.base;
        if (base != null && locks.hasRival(base.claim, grant.terms.mode())) {
            refuse(grant, Reason.UPGRADE_CONFLICT, "another upgrade to EXCLUSIVE overlaps lease " + base.id + ", and came first");
            return;
        }
        grant.claim = base == null ? locks.claim(grant, grant.terms.mode(), grant.terms.offset(), grant.terms.end())
                : locks.upgrade(grant, base.claim, grant.terms.mode());
        grant.state = PendingGrant.State.WAITING;
        if (grant.claim.isHeld()) {
            makeReady(grant);
        } else if (grant.patienceEndsNanos - clock.getAsLong() <= 0) {
            patienceOver(grant);
        } else {
            wheel.set(grant.timer, grant.patienceEndsNanos);
        }
    }

    private void makeReady(PendingGrant grant) {
        wheel.cancel(grant.timer);
        grant.state = PendingGrant.State.READY;
        ready.add(grant);
    }

    /// Has a request wait for the next activation of its session, without holding others up.
    void stall(PendingGrant grant) {
        withdraw(grant);
        grant.state = PendingGrant.State.STALLED;
        long now = clock.getAsLong();
        wheel.set(grant.timer, now + Math.max(grant.patienceEndsNanos - now, options.sessionTerm().toNanos()));
    }

    /// The session has activated a queue pair: takes up what has waited for it.
    public void resume(NodeSession session) {
        for (PendingGrant grant : new ArrayList<>(session.grants)) {
            if (grant.state == PendingGrant.State.STALLED) {
                wheel.cancel(grant.timer);
                submit(grant);
            }
        }
    }

    private void patienceOver(PendingGrant grant) {
        if (grant.timer.isSet()) {
            // It was set anew between becoming due and now.
            return;
        }
        if (grant.state == PendingGrant.State.STALLED) {
            refuse(grant, Reason.UNAVAILABLE, "the session has activated no data queue pair since its last one broke");
        } else if (grant.state == PendingGrant.State.WAITING) {
            refuse(grant, Reason.CONFLICT, "range " + grant.terms.offset() + " of " + grant.terms.lengthBytes()
                    + " bytes is leased in a conflicting mode, or asked for before, and was not free in time");
        }
    }

    /// Answers a request with a refusal.
    void refuse(PendingGrant grant, Reason reason, String detail) {
        refuse(grant, new Failed(reason, ControlCodec.detail(detail)));
    }

    /// Answers a request with a refusal, of one of its leases and so of all.
    void refuse(PendingGrant grant, Failed refusal) {
        LeaseDemand demand = grant.demand;
        if (demand.refuse()) {
            demand.grants.forEach(this::drop);
            activity.refused(refusal.reason(), refusal.detail());
            demand.outcome.decided(false);
            grant.session.answer(demand.requestId, refusal);
        }
    }

    /// Grants the lease no more, or ends it if it lives; one that a commit has begun ends when that finds the request answered.
    private void drop(PendingGrant grant) {
        if (grant.lease != null) {
            end(grant.lease, () -> { });
        } else {
            withdraw(grant);
            close(grant);
        }
    }

    /// The lease was granted, and lives: answers its request if it is the last of it.
    void grant(PendingGrant grant, NodeLease lease, long nowNanos) {
        grant.lease = lease;
        close(grant);
        activity.granted(lease);
        if (grant.demand.grant()) {
            grant.demand.outcome.decided(true);
            grant.session.answer(grant.demand.requestId, grant.demand.reply(nowNanos));
        }
    }

    private void close(PendingGrant grant) {
        wheel.cancel(grant.timer);
        grant.state = PendingGrant.State.ANSWERED;
        grant.session.grants.remove(grant);
    }

    private void withdraw(PendingGrant grant) {
        var claim = grant.claim;
        if (claim != null) {
            grant.claim = null;
            locks.release(claim, this::makeReady);
        }
    }

    /// Refuses all requests of `session` for `space`, or for anything if `space` is `null`.
    public void refuseAll(NodeSession session, @Nullable Allocation space, Reason reason, String detail) {
        if (session.grants.isEmpty()) {
            return;
        }
        for (PendingGrant grant : new ArrayList<>(session.grants)) {
            if (space == null || grant.space == space) {
                refuse(grant, reason, detail);
            }
        }
    }

    /// Refuses the waiting requests of `session` that the policy no longer allows.
    public void refuseForbidden(NodeSession session, Permissions permissions) {
        for (PendingGrant grant : new ArrayList<>(session.grants)) {
            try {
                if (grant.state == PendingGrant.State.WAITING || grant.state == PendingGrant.State.STALLED) {
                    permissions.checkMayGrant(grant);
                }
            } catch (RefusedException e) {
                refuse(grant, e.reply());
            }
        }
    }

    // ---- leases

    /// A new lease, whose range is to be opened, and is the lease's from now on.
    NodeLease begin(PendingGrant grant, int word) {
        // The units of an upgrade count from the begin of its base.
        LeaseTerms terms = grant.base == null ? grant.terms : grant.terms.longerBy(clock.getAsLong() - grant.base.beginNanos);
        NodeLease lease = new NodeLease(++lastId, grant, terms, Objects.requireNonNull(grant.claim), word, due);
        grant.claim = null;
        leases.put(lease.id, lease);
        lease.session.leases.put(lease.id, lease);
        boolean isFirst = !lease.space.isLeased();
        lease.space.leaseBegins(lease.id, lease.terms.offset(), lease.terms.end());
        NodeHeap heap = lease.space.use().heap();
        if (heap != null) {
            heap.leaseBegins(lease.space, lease.id, new Range(terms.offset(), terms.lengthBytes()), terms.mode() != LeaseMode.UNCHECKED,
                    isFirst);
        }
        return lease;
    }

    /// The lease begins to live, and will be due at its deadline.
    void live(NodeLease lease) {
        lease.state = NodeLease.State.LIVE;
        watchDeadline(lease);
    }

    /// Has a lease be due at its deadline. If that is more than a second away, it may be later by less than a thousandth of that, with
    /// others: to look at thousands of words one by one would keep the thread awake all the time.
    private void watchDeadline(NodeLease lease) {
        long deadline = lease.deadlineNanos(lease.units);
        long left = deadline - clock.getAsLong();
        long step = left < EXACT_NANOS ? 1 : Long.highestOneBit(left >> LATE_SHIFT);
        wheel.set(lease.timer, deadline + step - 1 & -step);
    }

    private void due(NodeLease lease) {
        if (lease.state == NodeLease.State.LIVE && !lease.timer.isSet()) {
            lease.state = NodeLease.State.ENDING;
            ending.add(lease);
        }
    }

    /// Has a lease end with the next commit, whether the client has extended it or not.
    ///
    /// @param ended run when it has ended
    public void end(NodeLease lease, Runnable ended) {
        lease.forced = true;
        lease.whenEnded(ended);
        wheel.cancel(lease.timer);
        due(lease);
    }

    /// Has all of `ids` that live end with the next commit.
    public void endAll(Collection<Long> ids) {
        for (long id : ids) {
            NodeLease lease = leases.get(id);
            if (lease != null) {
                lease.isRevoked = true;
                end(lease, () -> { });
            }
        }
    }

    /// Has all of `ids` expire that exclude nobody: no extension succeeds any more of those whose words the next commit can close.
    /// That commit must follow at once, so that no lease is in it twice.
    public void letExpire(Collection<Long> ids) {
        for (long id : ids) {
            NodeLease lease = Objects.requireNonNull(leases.get(id));
            if (lease.terms.mode() == LeaseMode.UNCHECKED && lease.state == NodeLease.State.LIVE && !lease.isFinal) {
                expiring.add(lease);
            }
        }
    }

    /// The word of a lease is closed, so its deadline stands.
    void makeFinal(NodeLease lease) {
        lease.isFinal = true;
        lease.space.leaseIsFinal();
        watchDeadline(lease);
    }

    /// Forgets a lease whose key is dead, and lets those in that have waited for its range.
    void forget(NodeLease lease) {
        lease.state = NodeLease.State.ENDED;
        wheel.cancel(lease.timer);
        leases.remove(lease.id);
        lease.session.leases.remove(lease.id);
        lease.space.leaseEnds(lease.id);
        NodeHeap heap = lease.space.use().heap();
        if (heap != null && lease.terms.mode() != LeaseMode.UNCHECKED) {
            heap.unlock(lease.id);
        }
        if (lease.isFinal) {
            lease.space.finalLeaseEnded();
        }
        if (lease.hasUpgrades) {
            refuseUpgrades(lease);
        }
        locks.release(lease.claim, this::makeReady);
        lease.tellEnded();
    }

    private void refuseUpgrades(NodeLease base) {
        for (PendingGrant grant : new ArrayList<>(base.session.grants)) {
            if (grant.base == base) {
                refuse(grant, Reason.LEASE_ENDED, "lease " + base.id + " ended while its upgrade waited");
            }
        }
    }

    // ---- what a commit takes

    boolean hasWork() {
        return !ready.isEmpty() || !ending.isEmpty() || !expiring.isEmpty();
    }

    List<NodeLease> takeExpiring() {
        List<NodeLease> taken = new ArrayList<>(expiring);
        expiring.clear();
        return taken;
    }

    List<NodeLease> takeEnding() {
        List<NodeLease> taken = new ArrayList<>();
        while (taken.size() < ROUND_MAX && !ending.isEmpty()) {
            taken.add(ending.removeFirst());
        }
        return taken;
    }

    List<PendingGrant> takeReady() {
        List<PendingGrant> taken = new ArrayList<>();
        while (taken.size() < ROUND_MAX && !ready.isEmpty()) {
            PendingGrant grant = ready.removeFirst();
            // A request may have been refused or stalled after it got ready.
            if (grant.state == PendingGrant.State.READY) {
                taken.add(grant);
            }
        }
        return taken;
    }
}
