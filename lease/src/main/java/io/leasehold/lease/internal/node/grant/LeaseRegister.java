package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.node.grant.NodeLease.State;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.node.memory.Claim;
import io.leasehold.lease.internal.node.memory.EndedLease;
import io.leasehold.lease.internal.node.memory.LeaseIds;
import io.leasehold.lease.internal.node.memory.NodeHeap;
import io.leasehold.lease.internal.node.memory.RangeClaims;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// The leases of a [LeaseShard] on their way through these states, where `==>` is the work of a commit:
///
/// ```
///   STALLED <--> WAITING --> READY ==> LIVE --> ENDING ==> ENDED
///                                        ^         ‖
///                                        +=========+  the client had extended it in time
/// ```
///
/// Handlers only move leases between these states; [LeaseCommit] does what the queued ones need of the device, for all of them together.
public final class LeaseRegister {
    /// Most leases that one round of a commit ends, and most that it begins.
    public static final int ROUND_MAX = 1024;
    private static final long EXACT_NANOS = 1_000_000_000;
    private static final int LATE_SHIFT = 10;

    private final int leasesMax;
    private final int sessionLeasesMax;
    private final LeaseIds ids;
    private final AtomicInteger nodeLeases;
    private final LeaseShard.Owner owner;
    private final Deadlines deadlines = new Deadlines();
    private final ArrayDeque<NodeLease> spare = new ArrayDeque<>();
    private final ArrayDeque<NodeLease> ready = new ArrayDeque<>();
    /// Those that have waited for their range, and hold it now. Any thread adds to it.
    private final Queue<NodeLease> unblocked = new ConcurrentLinkedQueue<>();
    private final Consumer<Claim> unblock = this::unblock;
    final ArrayDeque<NodeLease> ending = new ArrayDeque<>();
    final ArrayDeque<NodeLease> expiring = new ArrayDeque<>();
    private int lockedRanges;

    LeaseRegister(NodeOptions options, LeaseIds ids, AtomicInteger nodeLeases, LeaseShard.Owner owner) {
        leasesMax = options.maxLeases();
        sessionLeasesMax = options.maxLeasesPerSession();
        this.ids = ids;
        this.nodeLeases = nodeLeases;
        this.owner = owner;
    }

    /// Ranges that are held or waited for.
    public int lockedRanges() {
        return lockedRanges;
    }

    // ---- before the grant

    /// A lease that claims nothing yet. The caller has charged it to the session's account.
    NodeLease create(LeaseDemand demand, Allocation space, long offset, long lengthBytes, LeaseTerms terms) {
        NodeLease lease = spare.poll();
        if (lease == null) {
            return new NodeLease(demand, space, offset, lengthBytes, terms);
        }
        lease.reset(demand, space, offset, lengthBytes, terms);
        return lease;
    }

    /// Drops the objects that it would use again, since they refer to sessions.
    public void dropSpares() {
        spare.clear();
    }

    /// Makes a lease READY or WAITING, or returns false if it is an upgrade that has a rival.
    boolean claim(NodeLease lease, @Nullable NodeLease base) {
        RangeClaims claims = lease.space.claims();
        boolean isChecked = lease.mode() != LeaseMode.UNCHECKED;
        boolean isHeld;
        if (base == null || !isChecked) {
            isHeld = claims.add(lease, ids);
        } else if (claims.addUpgrade(lease, base, ids)) {
            isHeld = claims.isHeld(lease);
        } else {
            return false;
        }
        NodeHeap heap = lease.space.use().heap();
        if (isChecked) {
            lockedRanges++;
        } else if (heap != null && claims.hasOneUnchecked(ids)) {
            heap.showLease();
        }
        lease.state = isHeld ? State.READY : State.WAITING;
        if (isHeld) {
            ready.add(lease);
        }
        return true;
    }

    private void unblock(Claim claim) {
        NodeLease lease = (NodeLease) claim;
        LeaseRegister register = lease.session.partition.leases;
        register.unblocked.add(lease);
        if (register != this) {
            register.owner.wake();
        }
    }

    /// Takes a lease out of its allocation, and lets those in that have waited for its range.
    void unclaim(NodeLease lease) {
        Allocation space = lease.space;
        space.claims().remove(lease, ids, unblock);
        lockedRanges -= lease.mode() == LeaseMode.UNCHECKED ? 0 : 1;
        if (lease.isFinal || space.awaitsEnds()) {
            owner.ended(new EndedLease(space, lease.id(), lease.terms.access(), space.claims().isOnWhole(lease), lease.isFinal));
        }
    }

    /// Makes those READY that have got their range meanwhile.
    void takeUnblocked() {
        for (NodeLease lease = unblocked.poll(); lease != null; lease = unblocked.poll()) {
            // It may have been refused since.
            if (lease.state == State.WAITING && lease.space.claims().isHeld(lease)) {
                lease.state = State.READY;
                ready.add(lease);
            }
        }
    }

    /// Counts one more lease of the node, unless it has all that it may have.
    boolean tryCount() {
        int count;
        do {
            count = nodeLeases.get();
        } while (count < leasesMax && !nodeLeases.compareAndSet(count, count + 1));
        return count < leasesMax;
    }

    void uncount() {
        nodeLeases.decrementAndGet();
    }

    // ---- from the grant on

    /// A counted lease gets its word. Its range is to be opened.
    void begin(NodeLease lease, int word) {
        lease.state = State.BEGINNING;
        lease.word = word;
        lease.era = lease.session.row.era(word);
        lease.units = lease.terms.units();
        lease.session.leases.add(lease);
        NodeHeap heap = lease.space.use().heap();
        if (heap != null && lease.mode() != LeaseMode.UNCHECKED) {
            heap.lock(lease.space, lease);
        }
    }

    /// The lease lives, and will be due at its deadline. If that is more than a second away, it may be later by less than a thousandth of
    /// that, with others: to look at thousands of words one by one would keep the thread awake all the time.
    void live(NodeLease lease, long nowNanos) {
        lease.state = State.LIVE;
        long deadline = lease.deadlineNanos(lease.units);
        long left = deadline - nowNanos;
        long step = left < EXACT_NANOS ? 1 : Long.highestOneBit(left >> LATE_SHIFT);
        deadlines.set(lease, (deadline + step - 1) & -step);
    }

    long nextNanos() {
        return deadlines.nextNanos();
    }

    void expire(long nowNanos) {
        for (NodeLease lease = deadlines.pollDue(nowNanos); lease != null; lease = deadlines.pollDue(nowNanos)) {
            due(lease);
        }
    }

    private void due(NodeLease lease) {
        if (lease.state == State.LIVE) {
            lease.state = State.ENDING;
            ending.add(lease);
        }
    }

    /// Has a lease end with the next commit, whether the client has extended it or not.
    void end(NodeLease lease) {
        lease.forced = true;
        deadlines.cancel(lease);
        due(lease);
    }

    /// As [#end], without its holder knowing.
    public static void revoke(Claim claim) {
        NodeLease lease = (NodeLease) claim;
        lease.isRevoked = true;
        lease.session.partition.leases.end(lease);
    }

    /// Has a lease expire if it excludes nobody: no extension succeeds any more if the next commit can close its word. That commit must
    /// follow at once, so that no lease is in it twice.
    public static void letExpire(Claim claim) {
        NodeLease lease = (NodeLease) claim;
        if (lease.mode() == LeaseMode.UNCHECKED && lease.state == State.LIVE && !lease.isFinal) {
            lease.session.partition.leases.expiring.add(lease);
        }
    }

    /// The word of a lease is closed, so its deadline stands.
    void makeFinal(NodeLease lease, long nowNanos) {
        lease.isFinal = true;
        lease.space.leaseIsFinal();
        live(lease, nowNanos);
    }

    /// Forgets a lease whose key is dead.
    void forget(NodeLease lease) {
        lease.state = State.ENDED;
        deadlines.cancel(lease);
        lease.session.leases.remove(lease.id());
        lease.session.account.addLeases(-1);
        uncount();
        NodeHeap heap = lease.space.use().heap();
        if (heap != null && lease.mode() != LeaseMode.UNCHECKED) {
            heap.unlock(lease.space, lease);
        }
        unclaim(lease);
        Runnable waiters = lease.onEnded;
        if (waiters != null) {
            lease.onEnded = null;
            waiters.run();
        }
        if (!lease.isReferred() && spare.size() < ROUND_MAX) {
            spare.push(lease);
        }
    }

    // ---- what a commit takes

    /// Whether the limits allow a session so many more leases without the end of any.
    public boolean hasRoomFor(NodeSession session, int count) {
        return session.account.mayAddLeases(count) && nodeLeases.get() + count <= leasesMax
                && session.leases.size() + count <= sessionLeasesMax;
    }

    public boolean hasEnding() {
        return !ending.isEmpty();
    }

    public boolean hasWork() {
        return !ready.isEmpty() || !ending.isEmpty() || !expiring.isEmpty() || !unblocked.isEmpty();
    }

    @Nullable NodeLease pollReady() {
        NodeLease lease = ready.poll();
        // A request may have been refused after it got ready.
        while (lease != null && lease.state != State.READY) {
            lease = ready.poll();
        }
        return lease;
    }
}
