package io.leasehold.lease.internal.client.session;

import io.leasehold.lease.internal.client.control.SessionTimer;
import io.leasehold.lease.internal.client.data.BatchScratch;
import io.leasehold.lease.internal.client.data.WorkChain;
import io.leasehold.lease.internal.client.session.LeaseEnding.Loss;
import java.lang.foreign.ValueLayout;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;

/// Extends leases of a session at half-life, again and again, until they end or can live no longer. Those that are due at about the same
/// time go together, with one doorbell. Runs on the session timer and on workers, and never waits.
/// Thread-safe.
final class Renewals {
    private static final System.Logger LOG = System.getLogger(Renewals.class.getName());
    /// Extensions that are posted with one doorbell at most: those of thousands of leases must not keep others waiting.
    private static final int TOGETHER_MAX = 256;
    /// A lease is extended earlier by at most what remains of it, shifted by so much, to go with others.
    private static final int EARLY_SHIFT = 6;
    private static final int NOWHERE = -1;

    private final SessionCore session;
    // Guarded by this; by when they are due in the node's time.
    private final Map<Long, Group> groups = new HashMap<>();

    /// A lease that is extended until it is cancelled.
    static final class Renewal {
        private final HeldLease lease;
        private final LeaseWord word;
        private final long nanos;
        // Guarded by the renewals. Numbers, for references from so many old objects to new ones keep a garbage collector busy.
        private long dueNanos;
        private int place = NOWHERE;
        private boolean cancelled;
        // Of the extension on the way.
        private long expected;
        private long desired;

        private Renewal(HeldLease lease, LeaseWord word, long nanos) {
            this.lease = lease;
            this.word = word;
            this.nanos = nanos;
        }
    }

    /// Leases that are due together. There may be many, so each knows its place.
    private record Group(long dueNanos, ArrayList<Renewal> members, Future<?> timer) {
        private void add(Renewal one) {
            one.dueNanos = dueNanos;
            one.place = members.size();
            members.add(one);
        }

        private void remove(Renewal one) {
            Renewal last = members.removeLast();
            if (last != one) {
                last.place = one.place;
                members.set(one.place, last);
            }
            one.place = NOWHERE;
        }
    }

    Renewals(SessionCore session) {
        this.session = session;
    }

    /// Starts extending `lease` by `nanos` each time.
    Renewal start(HeldLease lease, LeaseWord word, long nanos) {
        Renewal renewal = new Renewal(lease, word, nanos);
        schedule(List.of(renewal));
        return renewal;
    }

    synchronized void cancel(Renewal renewal) {
        renewal.cancelled = true;
        Group group = renewal.place == NOWHERE ? null : groups.get(renewal.dueNanos);
        if (group != null) {
            group.remove(renewal);
            if (group.members.isEmpty()) {
                groups.remove(group.dueNanos);
                group.timer.cancel(false);
            }
        }
    }

    /// Has each extended when half of what remains of it has passed.
    private void schedule(List<Renewal> renewals) {
        long now = session.clock().latestNodeNanos();
        synchronized (this) {
            for (Renewal one : renewals) {
                if (!one.cancelled) {
                    long remaining = one.word.deadlineNanos() - now;
                    long step = Long.highestOneBit(Math.max(1, remaining >> EARLY_SHIFT));
                    groups.computeIfAbsent(now + remaining / 2 & -step, due -> group(due, now)).add(one);
                }
            }
        }
    }

    private Group group(long dueNanos, long nowNanos) {
        return new Group(dueNanos, new ArrayList<>(), SessionTimer.after(dueNanos - nowNanos, () -> extendAll(dueNanos)));
    }

    private void extendAll(long dueNanos) {
        List<Renewal> due = take(dueNanos);
        for (int from = 0; from < due.size() && session.state().isOpen(); from += TOGETHER_MAX) {
            List<Renewal> together = due.subList(from, Math.min(due.size(), from + TOGETHER_MAX));
            try {
                extend(together);
            } catch (RuntimeException e) {
                // A session that has ended ends its leases itself.
                if (session.state().isOpen()) {
                    LOG.log(System.Logger.Level.WARNING, "leases were not extended; they are tried again", e);
                    schedule(together);
                }
            }
        }
    }

    private synchronized List<Renewal> take(long dueNanos) {
        Group group = groups.remove(dueNanos);
        if (group == null) {
            return List.of();
        }
        group.members.forEach(one -> one.place = NOWHERE);
        return group.members;
    }

    private void extend(List<Renewal> due) {
        List<Renewal> moving = new ArrayList<>(due.size());
        for (Renewal one : due) {
            one.expected = one.word.seen();
            one.desired = one.word.renewed(one.expected, one.nanos);
            // At its longest life it ends at its deadline.
            if (one.desired != one.expected) {
                moving.add(one);
            }
        }
        if (moving.isEmpty()) {
            return;
        }
        BatchScratch scratch = session.takeScratch();
        WorkChain chain = scratch.chain;
        for (Renewal one : moving) {
            chain.add(WorkChain.Kind.COMPARE_AND_SWAP, session.wordRow(), one.word.remote(), Long.BYTES, scratch.take(Long.BYTES),
                    one.expected, one.desired);
        }
        session.state().requireOpen("extension");
        chain.prepareState(WorkChain.READY);
        session.path().submitOwn(chain, () -> {
            List<Renewal> living = new ArrayList<>(moving.size());
            long latestNodeNanos = session.clock().latestNodeNanos();
            for (int i = 0; i < moving.size(); i++) {
                if (isThere(moving.get(i), chain, i, latestNodeNanos)) {
                    living.add(moving.get(i));
                }
            }
            session.give(scratch);
            schedule(living);
        });
    }

    /// Learns how the extension at `position` ended.
    ///
    /// @return whether the lease has not ended
    private boolean isThere(Renewal one, WorkChain chain, int position, long latestNodeNanos) {
        HeldLease lease = one.lease;
        if (chain.wasDone(position)) {
            if (!one.word.learn(chain.memory.get(ValueLayout.JAVA_LONG, chain.local(position)), one.expected, one.desired)) {
                lease.lose(Loss.ENDED_BY_NODE);
                return false;
            }
            lease.expire(latestNodeNanos);
            if (!lease.extended()) {
                return false;
            }
            session.extended(lease);
        } else if (chain.staysInDoubt(position)) {
            // The next attempt finds out, if the lease lives so long.
            lease.extensionInDoubt();
        } else {
            lease.expire(latestNodeNanos);
        }
        return true;
    }
}
