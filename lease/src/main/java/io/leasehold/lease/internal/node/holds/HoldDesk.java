package io.leasehold.lease.internal.node.holds;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.names.LockCells;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.node.memory.LeaseGate;
import io.leasehold.lease.internal.node.memory.NodeMemory;
import io.leasehold.lease.internal.resident.GrantedTerms;
import io.leasehold.lease.internal.resident.ResidentHolds;
import io.leasehold.lease.internal.resident.ResidentProvider;
import io.leasehold.lease.internal.time.TimerQueue;
import java.nio.ByteBuffer;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Keeps a volatile node's machines of holds. Any thread may [#serve] a request, and the control thread does all else.
public final class HoldDesk {
    /// The most acquisitions of a session that await the policy together.
    static final int QUESTIONS_MAX = 256;
    private static final long TICK_NANOS = 100_000_000;
    /// Nothing tells a line that a lease has ended.
    private static final long BARRED_TICK_NANOS = 10_000_000;

    private final AccessPolicy policy;
    private final long nodeBytes;
    private final boolean isOffered;
    private final Host host;
    private final HoldTime time;
    private final HoldScope own;
    private final HoldScope ofCluster;
    private final TimerQueue.Timer<Runnable> timer = new TimerQueue.Timer<>(this::tick);
    private final Map<NodeSession, HoldCaller> callers = new HashMap<>();
    private final Set<NodeSession> newLockers = new LinkedHashSet<>();
    private boolean isTicking;

    /// What the node lends to its holds.
    ///
    /// @param provider `null` unless the node offers holds
    public record Host(@Nullable ResidentProvider provider, GrantedTerms terms, InstantSource wallClock, LongSupplier systemClock,
            Executor controlThread, TimerQueue<Runnable> timerQueue) {
    }

    public HoldDesk(NodeOptions options, NodeMemory memory, Host host) {
        policy = options.policy();
        nodeBytes = memory.bytes();
        isOffered = host.provider != null;
        this.host = host;
        time = new HoldTime(options, host.systemClock, host.terms);
        own = new HoldScope(false, memory, time, host.wallClock, host.provider);
        ofCluster = new HoldScope(true, memory, time, host.wallClock, host.provider);
    }

    /// Whether calls with this allocation are for a machine.
    public boolean serves(long allocation) {
        return (allocation == ResidentHolds.OWN || allocation == ResidentHolds.OF_CLUSTER || allocation == ResidentHolds.TERMS)
                && isOffered;
    }

    /// Returns `null` if the control thread has to [ask the policy][#askPolicy] first, or to say that the session has ended.
    public synchronized @Nullable CompletableFuture<byte[]> serve(NodeSession session, long allocation, ByteBuffer request,
            boolean mayPark) {
        HoldCaller caller = callers.get(session);
        if (caller == null) {
            return null;
        }
        if (allocation == ResidentHolds.TERMS) {
            return CompletableFuture.completedFuture(share(request));
        }
        if (allocation == ResidentHolds.OWN && !caller.hasUsedOwnLocks && !own.machine.isOfNobody(request)) {
            caller.hasUsedOwnLocks = true;
            newLockers.add(session);
        }
        CompletableFuture<byte[]> response = scope(allocation == ResidentHolds.OF_CLUSTER).machine.serve(request, caller, mayPark);
        if (!isTicking) {
            isTicking = true;
            host.controlThread.execute(() -> host.timerQueue.set(timer, time.nanos() + TICK_NANOS));
        }
        return response;
    }

    private byte[] share(ByteBuffer request) {
        int known = time.share(request.remaining() == Integer.BYTES ? request.slice().getInt() : 0);
        return ByteBuffer.allocate(2 * Integer.BYTES).putInt(known).putInt(host.terms.remembers() ? known : LockCells.USUAL_TERM_MILLIS)
                .array();
    }

    private HoldScope scope(boolean isOfCluster) {
        return isOfCluster ? ofCluster : own;
    }

    private synchronized void tick() {
        boolean isOwnBarred = own.machine.advance();
        boolean isBarred = ofCluster.machine.advance() || isOwnBarred;
        isTicking = !own.machine.isIdle() || !ofCluster.machine.isIdle();
        if (isTicking) {
            host.timerQueue.set(timer, time.nanos() + (isBarred ? BARRED_TICK_NANOS : TICK_NANOS));
        }
    }

    public synchronized void begin(NodeSession session) {
        callers.put(session, new HoldCaller(session, policy, nodeBytes));
    }

    /// The claims that the session has made stay, since they belong to its client.
    public synchronized void end(NodeSession session) {
        callers.remove(session);
    }

    public synchronized void askPolicy(NodeSession session) {
        Optional.ofNullable(callers.get(session)).ifPresent(HoldCaller::askPolicy);
    }

    /// Applies the current credentials and policy to all claims.
    public synchronized void review() {
        callers.values().forEach(HoldCaller::forgetDecisions);
        own.machine.review();
        ofCluster.machine.review();
    }

    /// Tells the machines what the node knows of its cluster.
    public synchronized void setStanding(boolean isLockNode, boolean hasPeers) {
        own.setStanding(true, hasPeers);
        ofCluster.setStanding(isLockNode, hasPeers);
    }

    /// Grants none of the cluster's locks while a holder may count on the node that kept them. Every member does so, since any may be next.
    public synchronized void outwaitLockNode() {
        time.beginSuccession();
    }

    /// Stops serving the cluster's locks until the next [#setStanding], unless one is held or awaited. Returns whether it has.
    ///
    /// The next node may know nothing of the holders that this one is waiting out.
    public synchronized boolean tryRetire() {
        if (time.isInGrace() || time.isInSuccession()) {
            return false;
        }
        if (!ofCluster.machine.isIdle()) {
            ofCluster.machine.dismissParticipants();
            return false;
        }
        ofCluster.setStanding(false, ofCluster.hasPeers());
        return true;
    }

    /// The sessions that have begun to use the node's own locks since the last call.
    public synchronized List<NodeSession> takeNewLockers() {
        List<NodeSession> taken = List.copyOf(newLockers);
        newLockers.clear();
        return taken;
    }

    /// Whether a client may still count on one of the node's own locks from its last run.
    public synchronized boolean hasEarlierOwnHolders() {
        return time.isInGrace() && host.terms.hadOwnLocks();
    }

    public synchronized boolean hasOwnClaims() {
        return !own.machine.isIdle();
    }

    public synchronized boolean hasOwnClaims(NodeSession session) {
        HoldCaller caller = callers.get(session);
        return caller != null && own.machine.hasClaimsOf(caller);
    }

    public synchronized Set<String> names(boolean isOfCluster) {
        return scope(isOfCluster).machine.names();
    }

    /// The session by which the holder of a lock has last called, or else the first in its line.
    public synchronized @Nullable NodeSession firstOf(String name, boolean isOfCluster) {
        return scope(isOfCluster).machine.firstOf(name) instanceof HoldCaller caller ? caller.session : null;
    }

    /// As [#firstOf] for a holder alone, of the node's own lock or else of the cluster's.
    public synchronized @Nullable NodeSession holderOf(String name) {
        return own.machine.isHeld(name) ? firstOf(name, false) : ofCluster.machine.isHeld(name) ? firstOf(name, true) : null;
    }

    // ---- the memory of locks

    /// Guards the memory of a lock. A name like `lock/x@123456789abc` may be the memory of the cluster's lock `x` or of one of the node's
    /// own, so it counts for both.
    ///
    /// @param locks the likelier first
    private record Gate(HoldDesk desk, List<HoldScope.Cells> locks) implements LeaseGate {
        @Override
        public boolean admits(BooleanSupplier hasLease, long patienceEndsNanos) {
            synchronized (desk) {
                boolean isAdmitted = locks.stream().allMatch(cells -> cells.admits(hasLease));
                locks.forEach(cells -> cells.noteLease(isAdmitted, patienceEndsNanos));
                if (isAdmitted) {
                    desk.time.record(HoldTime.LEASED_TERM_MILLIS, locks.size() == 1);
                }
                return isAdmitted;
            }
        }

        @Override
        public boolean isUndecided() {
            synchronized (desk) {
                return locks.getFirst().isUndecided();
            }
        }
    }

    private static List<HoldScope.Cells> cellsOf(Allocation space) {
        return space.gate() instanceof Gate gate ? gate.locks : List.of();
    }

    /// Takes note of named memory that has just got its name.
    ///
    /// @param creator `null` if the node has made it
    public synchronized void named(Allocation space, @Nullable NodeSession creator) {
        String name = space.target().name();
        if (ReservedNames.isLock(name, space.lengthBytes())) {
            String lock = name.substring(ReservedNames.LOCK_PREFIX.length());
            UUID session = creator == null ? null : creator.id;
            HoldScope.Cells ownCells = own.add(lock, space, session);
            space.setGate(new Gate(this, ReservedNames.isLikePart(name)
                    ? List.of(ofCluster.add(lock.substring(0, lock.lastIndexOf('@')), space, session), ownCells) : List.of(ownCells)));
        }
    }

    /// Whether [#destroy] would take the lock from another principal.
    public synchronized boolean wouldRevokeOther(Allocation space, NodeSession session) {
        return cellsOf(space).stream().anyMatch(cells -> cells.wouldRevokeOther(session));
    }

    /// Takes the lock from its holder in the machine, since a session frees its memory.
    public synchronized void destroy(Allocation space, NodeSession session) {
        cellsOf(space).forEach(cells -> cells.destroyBy(session.id));
    }

    /// Comes before memory is freed or loses its name.
    public void unnamed(Allocation space) {
        if (space.gate() instanceof Gate gate) {
            synchronized (this) {
                gate.locks.forEach(HoldScope.Cells::forget);
            }
            space.setGate(null);
        }
    }

    /// Whether the machine has a holder or a line for the lock of this memory.
    public synchronized boolean isClaimed(Allocation space) {
        return cellsOf(space).stream().anyMatch(HoldScope.Cells::isClaimed);
    }

    /// Passes the latest token of a lock to `action`, while the machine draws no other.
    public synchronized void withLastToken(Allocation space, LongConsumer action) {
        cellsOf(space).stream().mapToLong(HoldScope.Cells::lastToken).max().ifPresent(action);
    }

    /// Runs `action` if the lock of this memory is free as far as the machine knows, which it stays meanwhile. Returns whether it has.
    public synchronized boolean ifFree(Allocation space, Runnable action) {
        boolean isFree = !time.isInGrace() && !isClaimed(space);
        if (isFree) {
            action.run();
        }
        return isFree;
    }
}
