package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.node.fabric.Backing;
import io.leasehold.lease.internal.node.fabric.FabricPart;
import io.leasehold.lease.internal.node.fabric.Leftovers;
import io.leasehold.lease.internal.node.fabric.Opening;
import io.leasehold.lease.internal.node.fabric.Swapper;
import io.leasehold.lease.internal.node.fabric.WordSwap;
import io.leasehold.lease.internal.protocol.ControlMessage.Failed;
import io.leasehold.lease.internal.protocol.ControlMessage.Reason;
import io.leasehold.lease.internal.protocol.RefusedException;
import io.leasehold.lease.internal.protocol.WordBits;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Ends and begins leases, all that are queued in a [LeaseRegister] together. A round has four steps, each for all leases of the
/// round:
///
/// 1. *Words.* Swap the words of ending leases from {era, n} to {era + 1, 0}, and those of new ones to {era, units}. From here on
///    no extension of an ending lease succeeds; one whose word shows that its client was first goes on. Leases that are only to expire
///    have their words swapped as well, and take part in a round again when their deadline has come.
/// 2. *Keys.* The ranges of ending leases are closed, and those of new ones opened. By windows that is one chain a session: the
///    invalidations of its ending leases and the binds of its new ones.
/// 3. *Ends.* The keys are dead: ranges are free, and memory may leave quarantine.
/// 4. *Begins.* The keys work: the time of the leases begins, and the answers leave.
///
/// A range that an ending lease held is granted in the next round at the earliest, when the old key is dead, on whichever queue
/// pair that was. Departure from Patronus (FAST '23), which frees first, posts the invalidation later and never looks at its
/// completion. If a device does not take a key back, the lease keeps its range until it does.
///
/// It allocates nothing unless a request is refused.
public final class LeaseCommit {
    /// How often a word is tried that changes under the node's hands. An extension on its way changes it once or twice; only a
    /// client that scribbles, or extends without a pause, keeps on.
    private static final int SWAP_TRIES_MAX = 8;
    /// How often a range is tried to be opened. Another caller may break the queue pair just then; a bind that fails again and
    /// again is what breaks it.
    private static final int OPEN_TRIES_MAX = 3;

    private final NodeOptions options;
    private final LongSupplier clock;
    private final LeaseRegister table;
    private final LeaseDemands demands;
    private final NodeActivity activity;
    private final Backing backing;
    private final Swapper swapper;
    private final Leftovers leftovers;
    /// Those of this round come first: ends, then leases that only expire, then begins.
    private final List<Move> moves = new ArrayList<>();
    private int size;
    private final List<WordSwap> swaps = new ArrayList<>();

    private enum Kind { END, EXPIRE, BEGIN }

    /// A lease on its way through a round.
    private static final class Move {
        private final WordSwap swap = new WordSwap();
        private @Nullable NodeLease lease;
        private Kind kind = Kind.END;
        /// Whether its word is not as it should be. If it stays so, the client has scribbled.
        private boolean isUnsettled;
        private boolean survived;

        private NodeLease lease() {
            return Objects.requireNonNull(lease);
        }
    }

    LeaseCommit(NodeOptions options, LeaseRegister table, LeaseDemands demands, NodeActivity activity, FabricPart device,
            Leftovers leftovers) {
        this.options = options;
        this.table = table;
        this.demands = demands;
        this.activity = activity;
        this.leftovers = leftovers;
        clock = options.clock();
        backing = device.backing();
        swapper = device.swapper();
    }

    /// Runs rounds until nothing is queued.
    public void run() {
        while (table.hasWork()) {
            take();
            swapWords();
            changeKeys();
            finish();
        }
    }

    private void take() {
        size = 0;
        while (size < LeaseRegister.ROUND_MAX && !table.ending.isEmpty()) {
            add(table.ending.remove(), Kind.END);
        }
        while (!table.expiring.isEmpty()) {
            add(table.expiring.remove(), Kind.EXPIRE);
        }
        table.takeUnblocked();
        for (int left = LeaseRegister.ROUND_MAX; left > 0; left--) {
            NodeLease lease = table.pollReady();
            if (lease == null) {
                break;
            }
            prepare(lease);
        }
    }

    private void add(NodeLease lease, Kind kind) {
        if (size == moves.size()) {
            moves.add(new Move());
        }
        Move move = moves.get(size++);
        move.lease = lease;
        move.kind = kind;
        move.survived = false;
        // The words of a session that has ended are given up with it, and are closed to it first.
        move.isUnsettled = !lease.session.ended && !lease.isFinal;
        move.swap.select(lease.session.row, lease.word);
        if (kind == Kind.BEGIN) {
            move.swap.aim(WordBits.word(lease.era, 0), WordBits.word(lease.era, lease.units));
        } else {
            move.swap.aim(WordBits.word(lease.era, lease.units), WordBits.word(lease.era + 1, 0));
        }
    }

    private void prepare(NodeLease lease) {
        LeaseDemand demand = Objects.requireNonNull(lease.demand);
        NodeSession session = lease.session;
        if (!session.isActive()) {
            demands.stall(lease);
            return;
        }
        if (!table.tryCount()) {
            demands.refuse(demand, Reason.OUT_OF_WINDOWS,
                    "all " + options.maxLeases() + " leases of the node are in use; raise maxLeases of its NodeOptions");
            return;
        }
        Opening opening;
        try {
            opening = backing.take(session);
        } catch (RefusedException e) {
            table.uncount();
            demands.refuse(demand, e.reply());
            return;
        }
        int word = session.row.take();
        if (word < 0) {
            table.uncount();
            leftovers.untilDone(() -> backing.release(opening));
            demands.refuse(demand, Reason.OUT_OF_WORDS, "all " + options.maxLeasesPerSession()
                    + " leases of the session are in use; raise maxLeasesPerSession of the node's NodeOptions");
            return;
        }
        if (demand.base != null) {
            // The units of an upgrade count from the begin of its base.
            lease.terms = Objects.requireNonNull(demand.upgradeTerms).longerBy(clock.getAsLong() - demand.base.beginNanos);
        }
        lease.opening = opening;
        table.begin(lease, word);
        add(lease, Kind.BEGIN);
    }

    // ---- words

    private void swapWords() {
        for (int tries = 1; tries <= SWAP_TRIES_MAX; tries++) {
            for (int i = 0; i < size; i++) {
                if (moves.get(i).isUnsettled) {
                    swaps.add(moves.get(i).swap);
                }
            }
            if (swaps.isEmpty()) {
                return;
            }
            swapper.swap(swaps);
            swaps.clear();
            for (int i = 0; i < size; i++) {
                Move move = moves.get(i);
                move.isUnsettled = move.isUnsettled && !isSettled(move);
            }
        }
    }

    /// Looks at what a swap has observed.
    ///
    /// @return whether the word is as it should be; if not, the next try is prepared
    private boolean isSettled(Move move) {
        if (move.swap.isDone()) {
            return true;
        }
        NodeLease lease = move.lease();
        long observed = move.swap.observed();
        int units = WordBits.unitsOf(observed);
        boolean extended = move.kind != Kind.BEGIN && WordBits.eraOf(observed) == lease.era
                && Integer.compareUnsigned(units, lease.units) > 0;
        if (extended) {
            lease.units = units;
            move.survived = move.kind == Kind.END && !lease.forced && lease.deadlineNanos(units) - clock.getAsLong() > 0;
            if (move.survived) {
                return true;
            }
        }
        // Extended, but not long enough, or no further than the lease's longest life; or scribbled over.
        move.swap.aim(observed, move.swap.desired());
        return false;
    }

    // ---- keys

    private void changeKeys() {
        for (int i = 0; i < size; i++) {
            Move move = moves.get(i);
            NodeLease lease = move.lease();
            Opening opening = lease.opening;
            if (move.kind == Kind.END && !move.survived) {
                lease.session.sideKeys.close(lease);
            }
            if (opening != null && move.kind == Kind.END && !move.survived) {
                if (lease.isRevoked && !lease.session.ended && opening.isOpen()) {
                    lease.session.revokedKeys.add(opening.key(), lease.deadlineNanos(lease.units));
                }
                backing.close(lease.session, opening);
            } else if (opening != null && move.kind == Kind.BEGIN && !move.isUnsettled && lease.session.isActive()) {
                backing.open(lease.session, opening, lease.offset(), lease.lengthBytes(), lease.terms.access());
            }
        }
        backing.run();
    }

    // ---- ends and begins

    private void finish() {
        // One look at the clock for all, after the last of their keys works. Ends need none.
        long nowNanos = size > 0 && moves.get(size - 1).kind != Kind.END ? clock.getAsLong() : 0;
        for (int i = 0; i < size; i++) {
            Move move = moves.get(i);
            switch (move.kind) {
                case END -> finishEnd(move);
                case EXPIRE -> finishExpiring(move, nowNanos);
                case BEGIN -> finishBegin(move, nowNanos);
            }
            move.lease = null;
            move.swap.select(null, 0);
        }
    }

    private void finishExpiring(Move move, long nowNanos) {
        // If the holder was first each time, its word is open still and extensions succeed: the lease goes on as any other.
        if (!move.isUnsettled) {
            table.makeFinal(move.lease(), nowNanos);
        }
    }

    private void finishEnd(Move move) {
        if (move.survived) {
            activity.foundExtended();
            table.live(move.lease(), clock.getAsLong());
            if (move.lease().forced) {
                // Another lease of its request was refused in this round.
                table.end(move.lease());
            }
        } else {
            activity.ended(move.lease());
            drop(move.lease(), move.isUnsettled);
        }
    }

    private void finishBegin(Move move, long nowNanos) {
        NodeLease lease = move.lease();
        LeaseDemand demand = Objects.requireNonNull(lease.demand);
        Opening opening = Objects.requireNonNull(lease.opening);
        if (opening.isOpen()) {
            // An upgrade has the life of its base, or a chain of upgrades could keep a range from its waiters for ever.
            lease.beginNanos = demand.base == null ? nowNanos : demand.base.beginNanos;
            table.live(lease, nowNanos);
            if (demand.isOver) {
                // Another lease of the request was refused meanwhile.
                table.end(lease);
            } else {
                demands.grant(demand, lease, nowNanos);
            }
            return;
        }
        Failed refusal = opening.refusal();
        drop(lease, move.isUnsettled);
        if (demand.isOver) {
            return;
        }
        if (move.isUnsettled) {
            demands.refuse(demand, Reason.BAD_REQUEST, "lease word " + lease.word + " changes while nobody holds a lease on it");
        } else if (refusal != null) {
            demands.refuse(demand, refusal);
        } else if (demand.failedToOpen() == OPEN_TRIES_MAX) {
            demands.refuse(demand, Reason.UNAVAILABLE, "the node's device failed to bind a window, on " + OPEN_TRIES_MAX
                    + " queue pairs; see its limits on the length of a window");
        } else {
            demands.retry(demand, lease);
        }
    }

    /// Ends a lease for good, as soon as its key is dead.
    private void drop(NodeLease lease, boolean isScribbled) {
        if (!tryDrop(lease, isScribbled)) {
            leftovers.untilDone(() -> tryDrop(lease, isScribbled));
        }
    }

    private boolean tryDrop(NodeLease lease, boolean isScribbled) {
        if (lease.opening != null && !backing.release(lease.opening)) {
            return false;
        }
        lease.opening = null;
        if (!lease.session.sideKeys.release(lease)) {
            return false;
        }
        if (isScribbled) {
            lease.session.row.abandon();
        } else {
            lease.session.row.giveBack(lease.word);
        }
        if (lease.hasUpgrades) {
            demands.refuseUpgrades(lease);
        }
        table.forget(lease);
        return true;
    }
}
