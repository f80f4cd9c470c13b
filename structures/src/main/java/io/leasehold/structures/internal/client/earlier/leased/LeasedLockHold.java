package io.leasehold.structures.internal.client.earlier.leased;

import com.google.common.collect.Comparators;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.Batch;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.LeaseRequest;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.Placement;
import io.leasehold.lease.Session;
import io.leasehold.lease.internal.names.FoundLock;
import io.leasehold.lease.internal.names.LockCells;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.rdma.internal.shared.Notice;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.shared.Workers;
import io.leasehold.structures.internal.client.async.HoldTimer;
import io.leasehold.structures.internal.client.holds.LockNode;
import io.leasehold.structures.internal.client.holds.NodeHold;
import io.leasehold.structures.internal.retry.Pacing;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps a hold on an unreplicated lock at a node without the machine of holds. Thread-safe.
///
/// No lease outlives the node's longest term, and between two leases on one range a waiting client would get its turn. So a lock has two
/// cells. A client needs both at once to begin, and then keeps one. From time to time it leases the other before it gives that one up.
/// The first cell holds the latest token, and the mark that lets the node free the lock when it is unused.
///
/// The node itself takes a lock that nobody holds or awaits, in one round trip.
public final class LeasedLockHold implements NodeHold {
    /// The session extends a lease by this at half-life, so a client that falls silent keeps the lock for 1.5 s to 6 s.
    private static final Duration TERM = Duration.ofSeconds(3);
    private static final Duration LIFE = Duration.ofSeconds(60);
    /// A waiter may have the free cell for so long, and looks for an interrupt as often.
    static final Duration WAIT = Duration.ofMillis(250);
    private static final int CHANGES_PER_LIFE = 4;
    /// These threads switch holds from one cell to the other. A switch may start late by most of a lease's life, so it can queue. But a
    /// switch that stalled halfway would block all later ones.
    private static final Workers MOVERS = Workers.queueing(16);

    private final Cells cells;
    private final long token;
    private final boolean hasFoundNodeAlone;
    private final Notice lost = new Notice("leasehold-lock-lost");
    /// `null` when the hold is over.
    private final AtomicReference<@Nullable Lease> lease;
    private volatile @Nullable Future<?> timer;

    /// @param life the longest that the node lets a lease live
    private record Cells(Session session, Supplier<NamedMemory> lock, Duration life) {
        Duration period() {
            return periodOf(life);
        }

        Lease lease(int cell, Duration wait) {
            NamedMemory memory = lock.get();
            LeaseRequest request = LeaseRequest.write(memory.address().plus((long) cell * LockCells.CELL_BYTES), LockCells.CELL_BYTES,
                    termWithin(life)).withMaxLife(life).withPatience(wait).autoExtended();
            return session.acquireUntimed(memory, request);
        }
    }

    private LeasedLockHold(Cells cells, Lease lease, long token, boolean hasFoundNodeAlone) {
        this.cells = cells;
        this.lease = new AtomicReference<>(lease);
        this.token = token;
        this.hasFoundNodeAlone = hasFoundNodeAlone;
    }

    /// Tries to acquire the lock in the named memory `name`, for up to `timeout` and a short time at most.
    ///
    /// @throws LeaseConflictException if the lock was freed meanwhile; even `tryLock` then has to try again
    public static Optional<LeasedLockHold> begin(Session session, String name, Duration timeout, InstantSource wallClock, Pacing pacing) {
        boolean isOfCluster = session.isOfCluster();
        Session node = isOfCluster ? LockNode.of(session, session, pacing) : session;
        if (node != null) {
            Duration life = lifeAt(node);
            FoundLock<Lease> found = node.takeFreeLock(name, isOfCluster ? pacing.random().nextLong() | 1 : 0, termWithin(life), life,
                    micros(wallClock.instant()));
            if (found != null) {
                Cells cells = new Cells(node, found.memory(), life);
                Lease taken = found.lease();
                return taken != null ? Optional.of(start(cells, taken, found.token(), !found.hasPeers()))
                        : contendOffCarrier(cells, timeout, wallClock);
            }
        }
        // A lock lies beside its name. A holder on another node would not notice that a restart has given the name away.
        NamedMemory memory = !isOfCluster ? session.openOrCreate(name, ReservedNames.LOCK_BYTES)
                : session.openOrCreate(name, ReservedNames.LOCK_BYTES, Placement.on(session.roster().lockNode()));
        Session part = isOfCluster ? session.on(memory.address().node()) : session;
        return contendOffCarrier(new Cells(part, () -> memory, lifeAt(part)), timeout, wallClock);
    }

    /// Takes a connected node's own lock if it is free, and waits up to `timeoutNanos` for the one response. A later grant goes back.
    public static Optional<LeasedLockHold> beginIfFree(Session node, String name, long timeoutNanos, InstantSource wallClock) {
        Duration life = lifeAt(node);
        FoundLock<Lease> found = node.takeFreeLockWithin(timeoutNanos, name, 0, termWithin(life), life, micros(wallClock.instant()));
        Lease taken = found == null ? null : found.lease();
        return found == null || taken == null ? Optional.empty()
                : Optional.of(start(new Cells(node, found.memory(), life), taken, found.token(), !found.hasPeers()));
    }

    private static Duration lifeAt(Session node) {
        return Comparators.min(LIFE, node.maxTerm());
    }

    /// Contends off the carriers of virtual threads. A contender that stalled with one cell would keep the holder from switching to it.
    private static Optional<LeasedLockHold> contendOffCarrier(Cells cells, Duration timeout, InstantSource wallClock) {
        return Threads.offCarrier(Threads.waiter("leasehold-lock-attempt"), () -> contend(cells, timeout, wallClock));
    }

    private static Optional<LeasedLockHold> contend(Cells cells, Duration timeout, InstantSource wallClock) {
        Session part = cells.session;
        Duration wait = Comparators.min(timeout, Comparators.min(WAIT, cells.period().dividedBy(2)));
        Lease first = null;
        try {
            first = cells.lease(0, wait);
            try (Lease second = cells.lease(1, wait); Batch batch = part.batch()) {
                int position = batch.fetchAndAdd(first, 0, 0);
                batch.compareAndSwap(first, Long.BYTES, 0, ReservedNames.LOCK_MARK);
                batch.execute();
                long last = batch.previous(position);
                Instant now = wallClock.instant();
                long token = LockCells.nextToken(last, micros(now), () -> micros(part.wallClock().orElse(now)));
                // The node has executed this under the first lease, which was therefore live when it granted the second.
                if (first.compareAndSwap(0, last, token) != last || !second.isLive()) {
                    return Optional.empty();
                }
                LeasedLockHold tenure = start(cells, first, token, false);
                first = null;
                return Optional.of(tenure);
            } catch (AccessDeniedException _) {
                // The node has ended the leases. If its policy is the reason, it refuses the next attempt's first one.
                return Optional.empty();
            }
        } catch (LeaseConflictException | LeaseExpiredException _) {
            return Optional.empty();
        } catch (NoSuchNameException e) {
            throw freed(e);
        } finally {
            if (first != null) {
                first.close();
            }
        }
    }

    private static LeaseConflictException freed(NoSuchNameException cause) {
        return LeaseConflictException.of("the lock was freed during each attempt", cause);
    }

    /// `Duration.dividedBy` calculates with BigDecimal.
    private static Duration periodOf(Duration life) {
        return Duration.ofNanos(life.toNanos() / CHANGES_PER_LIFE);
    }

    private static Duration termWithin(Duration life) {
        return Comparators.min(TERM, periodOf(life));
    }

    private static long micros(Instant time) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, time);
    }

    private static LeasedLockHold start(Cells cells, Lease first, long token, boolean hasFoundNodeAlone) {
        LeasedLockHold hold = new LeasedLockHold(cells, first, token, hasFoundNodeAlone);
        hold.watch(first);
        hold.moveLater(1);
        return hold;
    }

    @Override
    public boolean hasFoundNodeAlone() {
        return hasFoundNodeAlone;
    }

    private void watch(Lease watched) {
        watched.onLost(() -> loseIfCurrent(watched));
    }

    private void moveLater(int cell) {
        timer = HoldTimer.after(cells.period().toNanos(), () -> MOVERS.start("leasehold-lock", () -> keep(cell)));
    }

    private void keep(int cell) {
        try {
            if (isKept()) {
                moveLater(moveTo(cell) ? 1 - cell : cell);
            }
        } catch (IllegalStateException _) {
            // The client has been closed.
            lose();
        }
    }

    private boolean moveTo(int cell) {
        Lease next;
        try {
            next = cells.lease(cell, cells.period());
        } catch (LeaseException _) {
            // The present lease lasts for some more attempts, and reports its own end.
            return false;
        }
        Lease left = lease.get();
        if (left == null || !isKept() || !lease.compareAndSet(left, next)) {
            next.close();
            return false;
        }
        // Closing may wait for an unreachable node, which must not delay the signal.
        watch(next);
        left.close();
        return true;
    }

    private void loseIfCurrent(Lease suspect) {
        if (lease.compareAndSet(suspect, null)) {
            signalLoss(suspect);
        }
    }

    @Override
    public void lose() {
        Optional.ofNullable(lease.getAndSet(null)).ifPresent(this::signalLoss);
    }

    private void signalLoss(Lease last) {
        stopTimer();
        lost.give();
        last.relinquishNow();
    }

    private void stopTimer() {
        Optional.ofNullable(timer).ifPresent(next -> next.cancel(false));
    }

    @Override
    public long token() {
        return token;
    }

    @Override
    public boolean isKept() {
        for (Lease current = lease.get(); current != null; current = lease.get()) {
            if (current.isLive()) {
                return true;
            }
            loseIfCurrent(current);
        }
        return false;
    }

    @Override
    public CompletableFuture<Void> whenLost() {
        return lost.newFuture();
    }

    @Override
    public boolean end() {
        Lease last = isKept() ? lease.getAndSet(null) : null;
        if (last != null) {
            stopTimer();
            last.close();
        }
        return last != null;
    }
}
