package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.LeaseMode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Holds the leases on one allocation, with those that wait for their range.
///
/// Each server thread keeps its `UNCHECKED` leases apart, without a lock. The others are in the allocation's [RangeLocks]. A method that
/// takes [LeaseIds] is for the thread that owns them. The control thread may call those that list leases while it excludes all others.
public final class RangeClaims {
    private final Interval space;
    private final long secret;
    private final RangeLocks locks;
    private final @Nullable Unchecked[] byThread;
    private final AtomicInteger size = new AtomicInteger();
    private long idFloor;

    private final class Unchecked {
        final IntervalIndex<Claim> onParts = new IntervalIndex<>(secret);
        final IntervalIndex<Claim> onWhole = new IntervalIndex<>(secret);
        long lastId;

        IntervalIndex<Claim> indexOf(Claim claim) {
            return isOnWhole(claim) ? onWhole : onParts;
        }
    }

    RangeClaims(Interval space, int threads, long secret) {
        this.space = space;
        this.secret = secret;
        locks = new RangeLocks(secret);
        byThread = new Unchecked[threads];
    }

    /// Any thread may ask.
    public int size() {
        return size.get();
    }

    /// Whether the thread has exactly one `UNCHECKED` lease here.
    public boolean hasOneUnchecked(LeaseIds ids) {
        Unchecked own = own(ids);
        return own.onParts.size() + own.onWhole.size() == 1;
    }

    /// Whether it is an `UNCHECKED` lease on all of the allocation.
    public boolean isOnWhole(Claim claim) {
        return claim.start == space.start && claim.end == space.end && claim.mode() == LeaseMode.UNCHECKED;
    }

    /// Whether a new lease would have to wait.
    public boolean isTaken(LeaseMode mode, long offset, long lengthBytes) {
        return mode != LeaseMode.UNCHECKED && locks.isTaken(mode, offset, offset + lengthBytes);
    }

    /// Adds a lease, and returns whether it holds its range.
    public boolean add(Claim claim, LeaseIds ids) {
        size.incrementAndGet();
        if (claim.mode() != LeaseMode.UNCHECKED) {
            return locks.claim(claim, ids);
        }
        Unchecked own = own(ids);
        claim.id = ids.nextAbove(idFloor);
        own.lastId = claim.id;
        own.indexOf(claim).add(claim);
        return true;
    }

    /// Adds an upgrade that is not `UNCHECKED`, and returns false if it has a rival; see [RangeLocks#upgrade].
    public boolean addUpgrade(Claim claim, Claim base, LeaseIds ids) {
        boolean isAdded = locks.upgrade(claim, base, ids);
        size.addAndGet(isAdded ? 1 : 0);
        return isAdded;
    }

    public boolean isHeld(Claim claim) {
        return locks.isHeld(claim);
    }

    /// Takes a lease out.
    ///
    /// @param held sees the leases that hold their ranges from now on, whichever thread serves them
    public void remove(Claim claim, LeaseIds ids, Consumer<Claim> held) {
        if (claim.mode() == LeaseMode.UNCHECKED) {
            own(ids).indexOf(claim).remove(claim);
        } else {
            locks.release(claim, held);
        }
        size.decrementAndGet();
    }

    private Unchecked own(LeaseIds ids) {
        Unchecked own = byThread[ids.thread()];
        if (own == null) {
            own = new Unchecked();
            byThread[ids.thread()] = own;
        }
        return own;
    }

    /// Returns an id that no lease here exceeds, and that every later one does.
    long separateIds() {
        for (Unchecked own : byThread) {
            idFloor = own == null ? idFloor : Math.max(idFloor, own.lastId);
        }
        idFloor = locks.raiseIds(idFloor);
        return idFloor;
    }

    public List<Claim> all() {
        List<Claim> all = onWhole();
        forSomeOnPart(space.start, space.end, Integer.MAX_VALUE, all::add);
        return all;
    }

    List<Claim> onWhole() {
        List<Claim> whole = new ArrayList<>();
        for (Unchecked own : byThread) {
            if (own != null) {
                own.onWhole.forEachOverlapping(space.start, space.end, whole::add);
            }
        }
        return whole;
    }

    int sizeOnWhole() {
        int count = 0;
        for (Unchecked own : byThread) {
            count += own == null ? 0 : own.onWhole.size();
        }
        return count;
    }

    /// Has `found` see up to `max` of the leases that overlap `[start, end)` and are not [on the whole][#isOnWhole].
    ///
    /// @return whether there are no more
    boolean forSomeOnPart(long start, long end, int max, Consumer<Claim> found) {
        int left = locks.forSomeOverlapping(start, end, max, found);
        for (Unchecked own : byThread) {
            left = own == null ? left : own.onParts.forSomeOverlapping(start, end, left, found);
        }
        return left >= 0;
    }
}
