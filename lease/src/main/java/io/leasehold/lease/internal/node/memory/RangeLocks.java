package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.LeaseMode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/// Locks on the ranges of one allocation: two claims conflict if they share a byte and their modes exclude each other ([#conflict]).
///
/// First come, first served: a claim waits for every conflicting claim that was made before it, held or waiting, and for nothing
/// else; so none starves, and claims that do not conflict pass each other. A claim counts those it waits for, and holds its range
/// when the count is zero. [LeaseMode#UNCHECKED] claims are not in the table. Thread-safe.
///
/// An [upgrade][#upgrade] takes the place of its base in that order, so no later claim gets in between the two. Claims with the same
/// place belong to one holder, and do not conflict.
public final class RangeLocks {
    private final IntervalIndex<Claim> shared;
    private final IntervalIndex<Claim> exclusive;
    private long lastId;
    private int waiters;

    /// The place of a claim in the order, which is its id unless it is an upgrade, and how many claims it waits for.
    static final class Turn {
        private final long order;
        private int waitsFor;

        private Turn(long order) {
            this.order = order;
        }
    }

    /// @param secret balances the table; nobody whose claims it takes may know it
    RangeLocks(long secret) {
        shared = new IntervalIndex<>(secret);
        exclusive = new IntervalIndex<>(secret);
    }

    /// Whether two overlapping leases with these modes may not live at the same time.
    public static boolean conflict(LeaseMode one, LeaseMode other) {
        return one != LeaseMode.UNCHECKED && other != LeaseMode.UNCHECKED && (one == LeaseMode.EXCLUSIVE || other == LeaseMode.EXCLUSIVE);
    }

    synchronized int size() {
        return shared.size() + exclusive.size();
    }

    /// Has all later claims get ids above `floor`, and returns the greatest id that any claim has had, or `floor`.
    synchronized long raiseIds(long floor) {
        lastId = Math.max(lastId, floor);
        return lastId;
    }

    /// Whether a new claim would have to wait.
    synchronized boolean isTaken(LeaseMode mode, long start, long end) {
        return exclusive.findOverlapping(start, end) != null || (mode == LeaseMode.EXCLUSIVE && shared.findOverlapping(start, end) != null);
    }

    synchronized boolean isHeld(Claim claim) {
        return !waits(claim);
    }

    private static boolean waits(Claim claim) {
        return claim.turn != null && claim.turn.waitsFor > 0;
    }

    private static long orderOf(Claim claim) {
        return claim.turn == null ? claim.id : claim.turn.order;
    }

    /// Adds a claim, and returns whether it is held. It allocates nothing then.
    synchronized boolean claim(Claim claim, LeaseIds ids) {
        lastId = ids.nextAbove(lastId);
        claim.id = lastId;
        claim.turn = null;
        if (isTaken(claim.mode(), claim.start, claim.end)) {
            forEachConflicting(claim, _ -> addWait(claim));
        }
        index(claim.mode()).add(claim);
        return !waits(claim);
    }

    private void addWait(Claim claim) {
        if (claim.turn == null) {
            claim.turn = new Turn(claim.id);
        }
        if (claim.turn.waitsFor++ == 0) {
            waiters++;
        }
    }

    /// Claims the range of the held claim `base` again, in its mode or, from SHARED, in EXCLUSIVE. In the same mode it is held at once.
    /// Otherwise it waits for the other holders, and for the claims that were made before `base`. All other waiters wait for it.
    ///
    /// @return false if an exclusive upgrade overlaps `base`, so that this one must be refused: each would wait for the other's base
    synchronized boolean upgrade(Claim claim, Claim base, LeaseIds ids) {
        boolean changesMode = claim.mode() != base.mode();
        if (changesMode && hasRival(base)) {
            return false;
        }
        lastId = ids.nextAbove(lastId);
        claim.id = lastId;
        claim.turn = new Turn(orderOf(base));
        forEachConflicting(claim, other -> addWait(changesMode && (!waits(other) || orderOf(other) < orderOf(base)) ? claim : other));
        index(claim.mode()).add(claim);
        return true;
    }

    private boolean hasRival(Claim base) {
        List<Claim> overlapping = new ArrayList<>();
        exclusive.forEachOverlapping(base.start, base.end, overlapping::add);
        return overlapping.stream().anyMatch(other -> orderOf(other) != other.id);
    }

    /// Releases a claim that is held, or withdraws one that waits.
    ///
    /// @param held sees the claims that are held from now on, in their order; it runs under the lock
    synchronized void release(Claim claim, Consumer<Claim> held) {
        index(claim.mode()).remove(claim);
        if (waits(claim)) {
            waiters--;
        }
        if (waiters > 0) {
            List<Claim> freed = new ArrayList<>();
            forEachConflicting(claim, other -> {
                // An upgrade also waits for holders that came after its base.
                if (other.turn != null && waits(other) && (!waits(claim) || orderOf(other) > orderOf(claim))
                        && --other.turn.waitsFor == 0) {
                    freed.add(other);
                }
            });
            waiters -= freed.size();
            freed.sort(Comparator.comparingLong(RangeLocks::orderOf));
            freed.forEach(held);
        }
    }

    /// See [IntervalIndex#forSomeOverlapping].
    synchronized int forSomeOverlapping(long start, long end, int max, Consumer<Claim> found) {
        return exclusive.forSomeOverlapping(start, end, shared.forSomeOverlapping(start, end, max, found), found);
    }

    private void forEachConflicting(Claim claim, Consumer<Claim> found) {
        for (LeaseMode mode : LeaseMode.values()) {
            if (conflict(mode, claim.mode())) {
                index(mode).forEachOverlapping(claim.start, claim.end, other -> {
                    if (orderOf(other) != orderOf(claim)) {
                        found.accept(other);
                    }
                });
            }
        }
    }

    private IntervalIndex<Claim> index(LeaseMode mode) {
        return mode == LeaseMode.EXCLUSIVE ? exclusive : shared;
    }
}
