package io.leasehold.structures.internal.client.earlier.durable;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.internal.resident.RenewalMark;
import io.leasehold.rdma.internal.shared.Notice;
import io.leasehold.rdma.internal.shared.Workers;
import io.leasehold.structures.internal.client.async.HoldTimer;
import io.leasehold.structures.internal.client.holds.Hold;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/// Keeps a hold that a durable cluster's log confirms again and again. It lasts for one term from the start of the last request that was
/// confirmed, by the client's own clock. Thread-safe.
final class RenewedHold implements Hold {
    private static final int RENEWALS_PER_TERM = 6;

    private final Claim claim;
    private final long termNanos;
    private final Pacing pacing;
    private final Workers workers;
    private final AtomicBoolean isOver = new AtomicBoolean();
    private final AtomicBoolean isRenewalQueued = new AtomicBoolean();
    private final AtomicLong confirmedNanos;
    private final Notice lost = new Notice("leasehold-lock-lost");
    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private volatile @Nullable Future<?> timer;

    /// What the client has at the nodes.
    interface Claim {
        long token();

        /// Returns false if the claim has ended for good.
        boolean renew(RetryDeadline deadline);

        void release(RetryDeadline deadline);

        /// Returns false if the client knows that the claim has ended for another reason than the end of its term.
        default boolean isIntact() {
            return true;
        }
    }

    private RenewedHold(Claim claim, long termNanos, long askedNanos, Pacing pacing, Workers workers) {
        this.claim = claim;
        this.termNanos = termNanos;
        this.pacing = pacing;
        this.workers = workers;
        confirmedNanos = new AtomicLong(askedNanos);
    }

    /// Returns nothing if the request that began at `askedNanos` has left too little of the term to rely on.
    static Optional<Hold> begin(Claim claim, int termMillis, long askedNanos, Pacing pacing, Workers workers) {
        RenewedHold hold = new RenewedHold(claim, TimeUnit.MILLISECONDS.toNanos(termMillis), askedNanos, pacing, workers);
        if (hold.remainingNanos() < hold.termNanos * 2 / 3) {
            return Optional.empty();
        }
        hold.keepLater();
        return Optional.of(hold);
    }

    private long remainingNanos() {
        return termNanos - (pacing.clock().getAsLong() - confirmedNanos.get());
    }

    private RetryDeadline deadline(long nanos) {
        return TimeLimit.fixed(Duration.ofNanos(Math.max(0, nanos))).start(pacing, "keeping a lock");
    }

    private void keepLater() {
        timer = HoldTimer.after(Math.min(termNanos / RENEWALS_PER_TERM, remainingNanos()), this::keep);
    }

    /// A renewal that waits for a silent leader holds up neither the next one nor the news of a loss.
    private void keep() {
        if (isInTime()) {
            keepLater();
            if (isRenewalQueued.compareAndSet(false, true)) {
                workers.start("leasehold-lock-renewal", this::renew);
            }
        }
    }

    private void release() {
        try {
            claim.release(deadline(remainingNanos()));
        } catch (LeaseException | IllegalStateException _) {
            // The claim ends with its term.
        } finally {
            released.complete(null);
        }
    }

    private void renew() {
        isRenewalQueued.set(false);
        if (!isKept()) {
            return;
        }
        RetryDeadline deadline = deadline(termNanos);
        try {
            if (RenewalMark.run(() -> claim.renew(deadline))) {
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

    private void confirm(long askedNanos) {
        if (isKept()) {
            confirmedNanos.updateAndGet(last -> askedNanos - last > 0 ? askedNanos : last);
        }
    }

    private void signalLoss() {
        if (finish()) {
            lost.give();
        }
    }

    /// Returns whether this call has ended the hold.
    private boolean finish() {
        if (!isOver.compareAndSet(false, true)) {
            return false;
        }
        Optional.ofNullable(timer).ifPresent(next -> next.cancel(false));
        workers.start("leasehold-lock-release", this::release);
        return true;
    }

    private boolean isInTime() {
        if (remainingNanos() <= 0) {
            signalLoss();
        }
        return !isOver.get();
    }

    @Override
    public long token() {
        return claim.token();
    }

    @Override
    public boolean isKept() {
        if (!isOver.get() && !claim.isIntact()) {
            signalLoss();
        }
        return isInTime();
    }

    @Override
    public CompletableFuture<Void> whenLost() {
        return lost.newFuture();
    }

    @Override
    public void lose() {
        signalLoss();
        // A client that closes is about to end the session by which the lock is released.
        released.join();
    }

    @Override
    public boolean end() {
        boolean wasKept = isKept() && finish();
        released.join();
        return wasKept;
    }
}
