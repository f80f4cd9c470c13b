package io.leasehold.structures.internal.client.lock;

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
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.rdma.internal.shared.Notice;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.shared.Workers;
import io.leasehold.structures.internal.client.async.HoldTimer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/// Keeps a hold on an unreplicated lock. Thread-safe.
///
/// No lease outlives the node's longest term, and between two leases on one range a waiting client would get its turn. So a lock has two
/// cells. A client needs both at once to begin, and then keeps one. From time to time it leases the other before it gives that one up.
/// The first cell holds the latest token, and the mark that lets the node free the lock when it is unused.
public final class LeasedLockHold implements Hold {
    private static final int CELL_BYTES = ReservedNames.LOCK_BYTES / 2;
    /// The session extends a lease by this at half-life, so a client that falls silent keeps the lock for 1.5 s to 6 s.
    private static final Duration TERM = Duration.ofSeconds(3);
    private static final Duration LIFE = Duration.ofSeconds(60);
    /// A waiter may have the free cell for so long, and looks for an interrupt as often.
    static final Duration WAIT = Duration.ofMillis(250);
    private static final int CHANGES_PER_LIFE = 4;
    /// A client raises a token by so much without asking the node for the time.
    private static final long STEP_MICROS = TimeUnit.SECONDS.toMicros(1);
    /// A change of cells may come late by most of a lease's life, but one that stood still half-way would block all later ones.
    private static final Workers MOVERS = Workers.queueing(16);

    private final Cells cells;
    private final long token;
    private final Notice lost = new Notice("leasehold-lock-lost");
    /// `null` when the hold is over.
    private final AtomicReference<@Nullable Lease> lease;
    private volatile @Nullable Future<?> timer;

    /// @param life the longest that the node lets a lease live
    private record Cells(Session session, NamedMemory memory, Duration life) {
        Duration period() {
            return life.dividedBy(CHANGES_PER_LIFE);
        }

        Lease lease(int cell, Duration wait) {
            return session.acquire(memory, LeaseRequest.write(memory.address().plus((long) cell * CELL_BYTES), CELL_BYTES,
                    Comparators.min(TERM, period())).withMaxLife(life).withPatience(wait).autoExtended());
        }
    }

    private LeasedLockHold(Cells cells, Lease lease, long token) {
        this.cells = cells;
        this.lease = new AtomicReference<>(lease);
        this.token = token;
    }

    /// Tries to acquire the lock in the named memory `name`, for up to `timeout` and a short time at most.
    ///
    /// @throws LeaseConflictException if the lock was freed meanwhile; even `tryLock` then has to try again
    public static Optional<LeasedLockHold> begin(Session session, String name, Duration timeout, InstantSource wallClock) {
        // A contender that stood still with one cell would keep the holder from changing to it.
        return Threads.offCarrier(Threads.waiter("leasehold-lock-attempt"), () -> attempt(session, name, timeout, wallClock));
    }

    private static Optional<LeasedLockHold> attempt(Session session, String name, Duration timeout, InstantSource wallClock) {
        // A lock lies beside its name. A holder on another node would not notice that a restart has given the name away.
        NamedMemory memory = session.openOrCreate(name, ReservedNames.LOCK_BYTES,
                session.isOfCluster() ? Placement.on(session.roster().lockNode()) : Placement.anywhere());
        Session part = session.isOfCluster() ? session.on(memory.address().node()) : session;
        Cells cells = new Cells(part, memory, Comparators.min(LIFE, part.maxTerm()));
        Duration wait = Comparators.min(timeout, Comparators.min(WAIT, cells.period().dividedBy(2)));
        Lease first = null;
        try {
            first = cells.lease(0, wait);
            try (Lease second = cells.lease(1, wait); Batch batch = part.batch()) {
                int position = batch.fetchAndAdd(first, 0, 0);
                batch.compareAndSwap(first, Long.BYTES, 0, ReservedNames.LOCK_MARK);
                batch.execute();
                long last = batch.previous(position);
                long token = Math.max(last + 1, micros(timeOfHold(part, last, wallClock.instant())));
                // The node has executed this under the first lease, which was therefore live when it granted the second.
                if (first.compareAndSwap(0, last, token) != last || !second.isLive()) {
                    return Optional.empty();
                }
                LeasedLockHold tenure = new LeasedLockHold(cells, first, token);
                tenure.start(first);
                first = null;
                return Optional.of(tenure);
            } catch (AccessDeniedException _) {
                // The node has ended the leases. If its policy is the reason, it refuses the next attempt's first one.
                return Optional.empty();
            }
        } catch (LeaseConflictException | LeaseExpiredException _) {
            return Optional.empty();
        } catch (NoSuchNameException e) {
            throw LeaseConflictException.of("the lock was freed during each attempt", e);
        } finally {
            if (first != null) {
                first.close();
            }
        }
    }

    /// Tokens that one wrong clock has pushed into the future would go back when the node restarts. So a long step needs the consent of
    /// the node's clock, unless the node has no token yet to go on from.
    private static Instant timeOfHold(Session node, long last, Instant own) {
        return last == 0 || micros(own) - last < STEP_MICROS ? own : Comparators.min(own, node.wallClock().orElse(own));
    }

    private static long micros(Instant time) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, time);
    }

    private void start(Lease first) {
        watch(first);
        moveLater(1);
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
