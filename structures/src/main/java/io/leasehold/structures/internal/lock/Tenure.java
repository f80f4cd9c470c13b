package io.leasehold.structures.internal.lock;

import com.google.common.collect.Comparators;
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
import io.leasehold.rdma.internal.shared.Threads;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// A hold on an unreplicated lock. Thread-safe.
///
/// No lease outlives the node's longest term, and between two leases on one range a waiting client would get its turn. So a lock has two
/// cells. A client needs both at once to begin, and then keeps one. From time to time it leases the other before it gives that one up.
/// The first cell holds the latest token, and the mark that lets the node free the lock when it is unused.
public final class Tenure implements Hold {
    private static final int CELL_BYTES = ReservedNames.LOCK_BYTES / 2;
    /// The session extends a lease by this at half-life, so a client that falls silent keeps the lock for 1.5 s to 6 s.
    private static final Duration TERM = Duration.ofSeconds(3);
    private static final Duration LIFE = Duration.ofSeconds(60);
    /// A waiter may have the free cell for so long, and looks for an interrupt as often.
    static final Duration WAIT = Duration.ofMillis(250);
    private static final int CHANGES_PER_LIFE = 4;
    /// A client raises a token by so much without asking the node for the time.
    private static final long STEP_MICROS = TimeUnit.SECONDS.toMicros(1);

    private final Cells cells;
    private final long token;
    private final CountDownLatch over = new CountDownLatch(1);
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    // Guarded by this.
    private Lease lease;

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

    private Tenure(Cells cells, Lease lease, long token) {
        this.cells = cells;
        this.lease = lease;
        this.token = token;
    }

    /// Tries to acquire the lock in the named memory `name`, for up to `timeout` and a short time at most.
    ///
    /// @throws LeaseConflictException if the lock was freed meanwhile; even `tryLock` then has to try again
    public static Optional<Tenure> begin(Session session, String name, Duration timeout, InstantSource wallClock) {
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
                Tenure tenure = new Tenure(cells, first, token);
                tenure.start(first);
                first = null;
                return Optional.of(tenure);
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
        Threads.virtual("leasehold-lock").start(this::keep);
    }

    private void watch(Lease watched) {
        watched.onLost(() -> {
            if (isCurrent(watched)) {
                lose();
            }
        });
    }

    private synchronized boolean isCurrent(Lease other) {
        return lease.equals(other);
    }

    private void keep() {
        try {
            for (int cell = 1; !over.await(cells.period().toNanos(), TimeUnit.NANOSECONDS);) {
                cell = moveTo(cell) ? 1 - cell : cell;
            }
        } catch (InterruptedException | IllegalStateException _) {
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
        Lease left = exchange(next);
        // Closing may wait for an unreachable node, which must not delay the signal.
        watch(next);
        left.close();
        return !left.equals(next);
    }

    /// Returns the lease that is not needed.
    private synchronized Lease exchange(Lease next) {
        if (!isKept()) {
            return next;
        }
        Lease left = lease;
        lease = next;
        return left;
    }

    @Override
    public synchronized void lose() {
        if (over.getCount() > 0) {
            over.countDown();
            lease.relinquishNow();
            // The program's action must not hold up a thread of the session.
            Threads.virtual("leasehold-lock-lost").start(() -> lost.complete(null));
        }
    }

    @Override
    public long token() {
        return token;
    }

    @Override
    public synchronized boolean isKept() {
        if (!lease.isLive()) {
            lose();
        }
        return over.getCount() > 0;
    }

    @Override
    public CompletableFuture<Void> whenLost() {
        return lost.copy();
    }

    @Override
    public boolean end() {
        Lease last;
        boolean wasKept;
        synchronized (this) {
            wasKept = isKept();
            over.countDown();
            last = lease;
        }
        last.close();
        return wasKept;
    }
}
