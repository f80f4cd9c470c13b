package io.leasehold.structures.internal.lock;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.LeaseException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.retry.Deadline;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/// A hold that a durable cluster's log confirms again and again. It lasts for one term from the start of the last request that was
/// confirmed, by the client's own clock. Thread-safe.
final class RenewedHold implements Hold {
    private static final int RENEWALS_PER_TERM = 6;

    private final Claim claim;
    private final long termNanos;
    private final Pacing pacing;
    private final CountDownLatch over = new CountDownLatch(1);
    private final CompletableFuture<Void> lost = new CompletableFuture<>();
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    // Guarded by this.
    private long confirmedNanos;

    /// What the client has at the nodes.
    interface Claim {
        long token();

        /// Returns false if the claim has ended for good.
        boolean renew(Deadline deadline);

        void release(Deadline deadline);

        /// Whether the client knows of nothing but time that has ended it.
        default boolean isIntact() {
            return true;
        }
    }

    private RenewedHold(Claim claim, long termNanos, long askedNanos, Pacing pacing) {
        this.claim = claim;
        this.termNanos = termNanos;
        this.pacing = pacing;
        confirmedNanos = askedNanos;
    }

    /// Returns nothing if the request that began at `askedNanos` has left too little of the term to rely on.
    static Optional<Hold> begin(Claim claim, int termMillis, long askedNanos, Pacing pacing) {
        RenewedHold hold = new RenewedHold(claim, TimeUnit.MILLISECONDS.toNanos(termMillis), askedNanos, pacing);
        if (hold.remainingNanos() < hold.termNanos * 2 / 3) {
            return Optional.empty();
        }
        Threads.virtual("leasehold-lock").start(hold::keep);
        return Optional.of(hold);
    }

    private synchronized long remainingNanos() {
        return termNanos - (pacing.clock().getAsLong() - confirmedNanos);
    }

    private Deadline deadline(long nanos) {
        return TimeLimit.fixed(Duration.ofNanos(Math.max(0, nanos))).start(pacing, "keeping a lock");
    }

    private void keep() {
        try {
            while (!Uninterruptibles.awaitUninterruptibly(over, Duration.ofNanos(Math.min(termNanos / RENEWALS_PER_TERM, remainingNanos())))
                    && isKept()) {
                // A renewal that waits for a silent leader must hold up neither the next one nor the news of a loss.
                Threads.virtual("leasehold-lock-renewal").start(this::renew);
            }
            claim.release(deadline(remainingNanos()));
        } catch (LeaseException | IllegalStateException _) {
            // The claim ends with its term.
        } finally {
            released.complete(null);
        }
    }

    private void renew() {
        Deadline deadline = deadline(termNanos);
        try {
            if (claim.renew(deadline)) {
                confirm(deadline.startNanos());
            } else {
                signalLoss();
            }
        } catch (AccessDeniedException | IllegalStateException _) {
            // The policy has changed, or the program has closed its session.
            signalLoss();
        } catch (LeaseException _) {
            // Another renewal may still be in time.
        }
    }

    private synchronized void confirm(long askedNanos) {
        if (isKept() && askedNanos - confirmedNanos > 0) {
            confirmedNanos = askedNanos;
        }
    }

    private synchronized void signalLoss() {
        if (over.getCount() > 0) {
            over.countDown();
            Threads.virtual("leasehold-lock-lost").start(() -> lost.complete(null));
        }
    }

    @Override
    public long token() {
        return claim.token();
    }

    @Override
    public synchronized boolean isKept() {
        if (remainingNanos() <= 0 || !claim.isIntact()) {
            signalLoss();
        }
        return over.getCount() > 0;
    }

    @Override
    public CompletableFuture<Void> whenLost() {
        return lost.copy();
    }

    @Override
    public void lose() {
        signalLoss();
        // A client that closes is about to end the session by which the lock is released.
        released.join();
    }

    @Override
    public boolean end() {
        boolean wasKept;
        synchronized (this) {
            wasKept = isKept();
            over.countDown();
        }
        released.join();
        return wasKept;
    }
}
