package io.leasehold.structures.internal.client.holds;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeRestartedException;
import io.leasehold.lease.internal.resident.RenewalMark;
import io.leasehold.rdma.internal.shared.MountedLock;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.rdma.internal.shared.Workers;
import io.leasehold.structures.internal.client.async.HoldTimer;
import io.leasehold.structures.internal.protocol.holds.HoldRequest;
import io.leasehold.structures.internal.protocol.holds.HoldResponse;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.RetryDeadline;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/// Keeps a client's [claims][HoldClaim] at one arbiter, with one renewal for all and one parked request for those in line. Without claims
/// it has no timer. Thread-safe.
public final class HoldClient {
    private static final int RENEWALS_PER_TERM = 6;
    /// A holder with a long term hears as soon as any other that its hold was taken away.
    private static final long PERIOD_NANOS_MAX = 750_000_000;
    private static final int WATCH_MILLIS = 1000;

    final UUID id;
    final Arbiter arbiter;
    final int termMillis;
    final Pacing pacing;
    /// Each arbiter has its own, so that an unresponsive one cannot delay the renewals at another.
    final Workers workers = Workers.overflowing(Threads.WORKERS_MAX, true);
    /// Guards what follows, and the state of all claims.
    final MountedLock lock = new MountedLock();
    private final Map<Long, HoldClaim> claims = new HashMap<>();
    private long lastTicket;
    /// The number of the last grant that it has heard of.
    private long heard;
    private boolean isTicking;
    private boolean isRenewalQueued;
    private boolean isWatching;

    /// What a renewal has listed of a claim.
    private record Listed(HoldClaim claim, HoldRequest.Kept kept, int confirmations) {
    }

    /// @param termMillis that it asks for; the arbiter may grant another
    public HoldClient(Arbiter arbiter, int termMillis, Pacing pacing) {
        id = new UUID(pacing.random().nextLong(), pacing.random().nextLong());
        this.arbiter = arbiter;
        this.termMillis = termMillis;
        this.pacing = pacing;
    }

    /// Prepares a claim on the lock `name`, without a request.
    public HoldClaim claim(String name) {
        return new HoldClaim(this, name);
    }

    long nanos() {
        return pacing.clock().getAsLong();
    }

    RetryDeadline deadline(long nanos) {
        return TimeLimit.fixed(Duration.ofNanos(Math.max(0, nanos))).startWhole(pacing, "keeping a lock");
    }

    /// Draws a ticket, which renewals list from now on. The caller has the lock, as for the next two methods.
    long enter(HoldClaim claim) {
        claims.put(++lastTicket, claim);
        if (!isTicking) {
            tickAfter(periodNanos());
        }
        return lastTicket;
    }

    void leave(long ticket) {
        claims.remove(ticket);
    }

    /// The arbiter's numbers go back if it is restored from a backup.
    void notePlace(long place) {
        heard = Math.min(heard, place);
    }

    private long periodNanos() {
        return Math.min(PERIOD_NANOS_MAX, TimeUnit.MILLISECONDS.toNanos(termMillis) / RENEWALS_PER_TERM);
    }

    private void tickAfter(long nanos) {
        isTicking = true;
        Future<?> _ = HoldTimer.after(nanos, this::tick);
    }

    /// A renewal that waits for a silent arbiter holds up neither the next one nor the news of a loss.
    private void tick() {
        lock.lock();
        try {
            long nextNanos = periodNanos();
            for (HoldClaim claim : List.copyOf(claims.values())) {
                nextNanos = Math.min(nextNanos, claim.checkTime());
            }
            isTicking = false;
            if (!claims.isEmpty()) {
                tickAfter(nextNanos);
                if (!isRenewalQueued) {
                    isRenewalQueued = true;
                    workers.start("leasehold-lock-renewal", this::renew);
                }
            }
        } finally {
            lock.unlock();
        }
    }

    private void renew() {
        List<Listed> listed;
        HoldRequest.Renew request;
        lock.lock();
        try {
            isRenewalQueued = false;
            listed = claims.values().stream().map(claim -> new Listed(claim, claim.kept(), claim.confirmations())).toList();
            request = new HoldRequest.Renew(id, lastTicket, listed.stream().map(Listed::kept).toList());
        } finally {
            lock.unlock();
        }
        if (listed.stream().allMatch(one -> one.confirmations == 0)) {
            // The first requests are still in flight, and may be the ones that find out whether there is an arbiter.
            return;
        }
        RetryDeadline deadline = deadline(RENEWALS_PER_TERM * periodNanos());
        try {
            boolean _ = RenewalMark.run(() -> {
                if (arbiter.ask(request, deadline) instanceof HoldResponse.Missing(List<Long> tickets)) {
                    settle(listed, Set.copyOf(tickets)::contains, deadline.startNanos());
                }
                return true;
            });
        } catch (AccessDeniedException | NodeRestartedException | IllegalStateException _) {
            // The policy has changed, the arbiter has forgotten all, or the program has closed its session.
            settle(listed, _ -> true, deadline.startNanos());
        } catch (LeaseException _) {
            // Another renewal may still be in time.
        }
    }

    private void settle(List<Listed> listed, Predicate<Long> isMissing, long sentNanos) {
        lock.lock();
        try {
            listed.stream().filter(one -> one.confirmations != 0 && one.confirmations == one.claim.confirmations())
                    .forEach(one -> one.claim.noteRenewal(!isMissing.test(one.kept.ticket()), sentNanos));
        } finally {
            lock.unlock();
        }
    }

    /// Parks a request for the claims in line, unless there is one.
    void watch() {
        HoldRequest.Watch request;
        lock.lock();
        try {
            if (isWatching || claims.values().stream().noneMatch(HoldClaim::isInLine)) {
                return;
            }
            isWatching = true;
            request = new HoldRequest.Watch(id, heard, WATCH_MILLIS);
        } finally {
            lock.unlock();
        }
        try {
            CompletableFuture<HoldResponse> _ = arbiter.watch(request).whenComplete((response, _) -> noteWatched(response));
        } catch (LeaseException | IllegalStateException _) {
            noteWatched(null);
        }
    }

    /// After a failure, each waiter ends its slice and then asks by itself, which finds the arbiter or reports why it cannot.
    private void noteWatched(@Nullable HoldResponse response) {
        boolean goesOn = false;
        lock.lock();
        try {
            isWatching = false;
            if (response instanceof HoldResponse.Grants(List<HoldResponse.Grant> grants)) {
                for (HoldResponse.Grant grant : grants) {
                    heard = Math.max(heard, grant.number());
                    Optional.ofNullable(claims.get(grant.ticket())).ifPresent(claim -> claim.noteGrant(grant));
                }
                goesOn = claims.values().stream().anyMatch(HoldClaim::isInLine);
            } else {
                claims.values().stream().filter(HoldClaim::isInLine).forEach(HoldClaim::doubt);
            }
        } finally {
            lock.unlock();
        }
        if (goesOn) {
            workers.start("leasehold-lock-watch", this::watch);
        }
    }
}
