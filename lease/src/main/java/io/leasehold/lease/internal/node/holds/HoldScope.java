package io.leasehold.lease.internal.node.holds;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import io.leasehold.lease.internal.names.LockCells;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.node.memory.NodeMemory;
import io.leasehold.lease.internal.resident.ResidentHolds;
import io.leasehold.lease.internal.resident.ResidentProvider;
import java.time.InstantSource;
import java.util.List;
import java.util.UUID;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/// Makes one lock of a name in the machine and of the memory that earlier clients lease. The lock of its [HoldDesk] guards it.
///
/// A lease on the memory bars the machine, and a holder in the machine keeps leases off. When both kinds of client wait, they take turns.
/// The memory always has the latest token.
final class HoldScope implements ResidentHolds.Host {
    /// A lease that waits asks again several times within this.
    private static final long WISH_NANOS = 50_000_000;

    final ResidentHolds machine;
    private final boolean isOfCluster;
    private final NodeMemory memory;
    private final HoldTime time;
    private final HoldTokens tokens;
    /// A cluster's lock has several for a moment if clients race to create it.
    private final ListMultimap<String, Cells> cells = ArrayListMultimap.create();
    private boolean isInCharge = true;
    private boolean hasPeers;

    /// The memory of a lock.
    final class Cells {
        private final String name;
        private final Allocation space;
        /// Until the first lease, this session may take the memory back without meaning to destroy the lock.
        private @Nullable UUID creator;
        private boolean isTurnOfLeases = true;
        private long wishEndsNanos = time.nanos();

        private Cells(String name, Allocation space, @Nullable UUID creator) {
            this.name = name;
            this.space = space;
            this.creator = creator;
        }

        boolean admits(BooleanSupplier hasLease) {
            // A client needs both cells to begin, and goes from one to the other while it holds the lock.
            return !isInGrace() && !machine.isHeld(name) && (isTurnOfLeases || !machine.isAwaited(name) || hasLease.getAsBoolean());
        }

        void noteLease(boolean isAdmitted, long patienceEndsNanos) {
            long nowNanos = time.nanos();
            if (isAdmitted) {
                creator = null;
                isTurnOfLeases = false;
            }
            wishEndsNanos = nowNanos + (isAdmitted ? 0 : Math.min(WISH_NANOS, patienceEndsNanos - nowNanos));
        }

        boolean isUndecided() {
            return isInGrace() && !isClaimed();
        }

        private boolean bars() {
            return space.isLeased() || (isTurnOfLeases && wishEndsNanos - time.nanos() > 0);
        }

        boolean isClaimed() {
            return machine.isHeld(name) || machine.isAwaited(name);
        }

        long lastToken() {
            return Math.max(memory.firstWord(space), tokens.last(name));
        }

        /// Lets the node free the memory when it is unused.
        private void mark() {
            if (memory.word(space, Long.BYTES) == 0) {
                memory.setWord(space, Long.BYTES, ReservedNames.LOCK_MARK);
            }
        }

        private boolean isDestroyedBy(UUID session) {
            return !isOfCluster || !session.equals(creator);
        }

        boolean wouldRevokeOther(NodeSession session) {
            return isDestroyedBy(session.id) && machine.isHeld(name) && machine.firstOf(name) instanceof HoldCaller holder
                    && !holder.principal().equals(session.principal);
        }

        void destroyBy(UUID session) {
            if (isDestroyedBy(session)) {
                machine.destroy(name);
            }
        }

        void forget() {
            if (memory.word(space, Long.BYTES) == ReservedNames.LOCK_MARK) {
                tokens.inherit(memory.firstWord(space));
            }
            cells.remove(name, this);
        }
    }

    HoldScope(boolean isOfCluster, NodeMemory memory, HoldTime time, InstantSource wallClock,
            @Nullable ResidentProvider provider) {
        this.isOfCluster = isOfCluster;
        this.memory = memory;
        this.time = time;
        tokens = new HoldTokens(wallClock);
        machine = provider == null ? new NoHolds() : provider.holds(this);
    }

    Cells add(String name, Allocation space, @Nullable UUID creator) {
        Cells added = new Cells(name, space, creator);
        cells.put(name, added);
        if (added.isClaimed()) {
            added.mark();
        }
        return added;
    }

    @Override
    public boolean isInGrace() {
        return time.isInGrace() || (isOfCluster && time.isInSuccession());
    }

    private List<Cells> cellsOf(String name) {
        return cells.containsKey(name) ? cells.get(name) : List.of();
    }

    void setStanding(boolean isNowInCharge, boolean hasNowPeers) {
        isInCharge = isNowInCharge;
        hasPeers = hasNowPeers;
    }

    @Override
    public long listenedNanos() {
        return time.listenedNanos();
    }

    @Override
    public long wallMicros() {
        return tokens.nodeMicros();
    }

    @Override
    public int approve(int termMillis) {
        return time.approve(termMillis, !isOfCluster);
    }

    @Override
    public long nextToken(String name, long clientMicros) {
        List<Cells> all = cellsOf(name);
        long stored = 0;
        for (Cells one : all) {
            stored = Math.max(stored, one.lastToken());
        }
        long token = tokens.next(name, stored, clientMicros);
        for (Cells one : all) {
            memory.setWord(one.space, 0, token);
            one.mark();
            one.isTurnOfLeases = true;
        }
        return token;
    }

    @Override
    public boolean isBarred(String name) {
        return !isInCharge || isInGrace() || (cells.containsKey(name) && cells.get(name).stream().anyMatch(Cells::bars));
    }

    @Override
    public boolean isName(String name) {
        return LockCells.fitsMachine(name, isOfCluster);
    }

    @Override
    public boolean isInCharge() {
        return isInCharge;
    }

    @Override
    public boolean hasPeers() {
        return hasPeers;
    }
}
