package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.internal.node.memory.IntervalIndex;
import io.leasehold.lease.internal.node.memory.IntervalIndex.Interval;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// Locks on ranges of bytes: two claims conflict if they share a byte and their modes exclude each other
/// ([#conflict]).
///
/// First come, first served: a claim waits for every conflicting claim that was made before it, held or waiting, and for nothing
/// else; so none starves, and claims that do not conflict pass each other. A claim counts those it waits for, and holds its range
/// when the count is zero. [LeaseMode#UNCHECKED] claims are held at once and are not in the table. For one thread.
///
/// An [upgrade][#upgrade] takes the place of its base in that order, so no later claim gets in between the two. Claims with the same
/// place belong to one holder, and do not conflict.
public final class RangeLocks<O> {
    private final IntervalIndex<Claim<O>> shared;
    private final IntervalIndex<Claim<O>> exclusive;
    /// Stands for all that are not in the table.
    private final Claim<O> unchecked = new Claim<>(LeaseMode.UNCHECKED, 0, 0, 0);
    private long made;

    /// @param chance balances the table; nobody whose claims it takes may know it
    RangeLocks(RandomGenerator chance) {
        shared = new IntervalIndex<>(chance);
        exclusive = new IntervalIndex<>(chance);
    }

    /// A claim to a range, waiting or held.
    static final class Claim<O> {
        /// Whoever waits; nobody is kept in memory by what it holds.
        private @Nullable O owner;
        private final LeaseMode mode;
        private final long start;
        private final long end;
        private final long order;
        private @Nullable Interval<Claim<O>> interval;
        private int waitsFor;
        private boolean isUpgrade;

        private Claim(LeaseMode mode, long start, long end, long order) {
            this.mode = mode;
            this.start = start;
            this.end = end;
            this.order = order;
        }

        boolean isHeld() {
            return waitsFor == 0;
        }
    }

    /// The number of claims in the table.
    int size() {
        return shared.size() + exclusive.size();
    }

    /// Claims `[start, end)`.
    Claim<O> claim(O owner, LeaseMode mode, long start, long end) {
        if (mode == LeaseMode.UNCHECKED) {
            return unchecked;
        }
        Claim<O> claim = new Claim<>(mode, start, end, ++made);
        forEachConflicting(claim, _ -> claim.waitsFor++);
        return enter(claim, owner);
    }

    /// Claims the range of the held claim `base` again, in its mode or, from SHARED, in EXCLUSIVE. In the same mode it is held at once.
    /// Otherwise it waits for the other holders, and for the claims that were made before `base`. All other waiters wait for it.
    Claim<O> upgrade(O owner, Claim<O> base, LeaseMode mode) {
        if (mode == LeaseMode.UNCHECKED) {
            return unchecked;
        }
        Claim<O> claim = new Claim<>(mode, base.start, base.end, base.order);
        claim.isUpgrade = true;
        forEachConflicting(claim, other -> {
            if (mode != base.mode && (other.isHeld() || other.order < claim.order)) {
                claim.waitsFor++;
            } else {
                other.waitsFor++;
            }
        });
        return enter(claim, owner);
    }

    /// Whether an exclusive upgrade overlaps `base`, so that a second one must be refused: each would wait for the other's base.
    boolean hasRival(Claim<O> base, LeaseMode mode) {
        List<Claim<O>> overlapping = new ArrayList<>();
        if (mode != base.mode) {
            exclusive.forEachOverlapping(base.start, base.end, overlapping::add);
        }
        return overlapping.stream().anyMatch(other -> other.isUpgrade);
    }

    private Claim<O> enter(Claim<O> claim, O owner) {
        claim.interval = new Interval<>(claim.start, claim.end, claim);
        index(claim.mode).add(claim.interval);
        claim.owner = claim.isHeld() ? null : owner;
        return claim;
    }

    /// Releases a claim that is held, or withdraws one that waits.
    ///
    /// @param held sees the owners whose claims are held from now on, in the order of their claims
    void release(Claim<O> claim, Consumer<? super O> held) {
        if (claim.interval == null) {
            return;
        }
        index(claim.mode).remove(claim.interval);
        List<Claim<O>> freed = new ArrayList<>();
        forEachConflicting(claim, other -> {
            // An upgrade also waits for holders that came after its base.
            if (!other.isHeld() && (claim.isHeld() || other.order > claim.order) && --other.waitsFor == 0) {
                freed.add(other);
            }
        });
        freed.sort((a, b) -> Long.compare(a.order, b.order));
        for (Claim<O> other : freed) {
            O owner = Objects.requireNonNull(other.owner);
            other.owner = null;
            held.accept(owner);
        }
    }

    /// Whether two overlapping leases with these modes may not live at the same time.
    public static boolean conflict(LeaseMode one, LeaseMode other) {
        return one != LeaseMode.UNCHECKED && other != LeaseMode.UNCHECKED && (one == LeaseMode.EXCLUSIVE || other == LeaseMode.EXCLUSIVE);
    }

    private void forEachConflicting(Claim<O> claim, Consumer<Claim<O>> found) {
        for (LeaseMode mode : LeaseMode.values()) {
            if (conflict(mode, claim.mode)) {
                index(mode).forEachOverlapping(claim.start, claim.end, other -> {
                    if (other.order != claim.order) {
                        found.accept(other);
                    }
                });
            }
        }
    }

    private IntervalIndex<Claim<O>> index(LeaseMode mode) {
        return mode == LeaseMode.EXCLUSIVE ? exclusive : shared;
    }
}
