package io.leasehold.structures.internal.arena;

import com.google.common.collect.Comparators;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.Session;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// An arena's sessions at its nodes, the retries through an outage, and the loss that ends the arena. Thread-safe.
public final class Nodes {
    private static final Duration TERM = Duration.ofSeconds(10);
    private static final long BACKOFF_MAX_MILLIS = 100;
    /// The callers that queued behind one that timed out get a single attempt, or each would add a timeout of its own.
    private static final long FAIL_FAST_NANOS = 100_000_000;

    private final Session session;
    private final long timeoutNanos;
    private final LongSupplier clock;
    private final Map<Integer, Session> open = new ConcurrentHashMap<>();
    private volatile long failsFastUntilNanos;
    private volatile @Nullable Supplier<LeaseException> loss;

    public Nodes(Session session, long timeoutNanos, LongSupplier clock) {
        this.session = session;
        this.timeoutNanos = timeoutNanos;
        this.clock = clock;
        failsFastUntilNanos = clock.getAsLong();
    }

    /// The client's session, or its successor.
    Session all() {
        return session.successor(Duration.ZERO);
    }

    /// The open session at a node. It is the same object until that session ends.
    Session at(int node) {
        Session known = open.get(node);
        if (known == null || !known.isOpen()) {
            known = all().on(node);
            open.put(node, known);
        }
        return known;
    }

    /// The term of an arena's leases at a node.
    static Duration term(Session at) {
        return Comparators.min(TERM, at.maxTerm());
    }

    /// Repeats an idempotent step while a lease lapses or a node is away, until the timeout. That counts from the first failure, since a
    /// pause of this process may have caused that one and outlasted the timeout.
    <T> T retry(Supplier<T> step) {
        long allowedNanos = clock.getAsLong() - failsFastUntilNanos < 0 ? 0 : timeoutNanos;
        Long firstFailureNanos = null;
        boolean wasDenied = false;
        for (long backoffMillis = 0;; backoffMillis = Math.min(BACKOFF_MAX_MILLIS, 2 * backoffMillis + 1)) {
            requireIntact();
            try {
                return step.get();
            } catch (AccessDeniedException e) {
                // The node may have ended a lease early. If its policy is the reason, it refuses the new lease too.
                if (wasDenied) {
                    throw e;
                }
                wasDenied = true;
            } catch (LeaseExpiredException | LeaseConflictException | NodeUnavailableException | OutcomeUnknownException e) {
                requireIntact();
                long now = clock.getAsLong();
                firstFailureNanos = Objects.requireNonNullElse(firstFailureNanos, now);
                if (now - firstFailureNanos >= allowedNanos) {
                    failsFastUntilNanos = now + FAIL_FAST_NANOS;
                    // A write-back in doubt leaves its pages dirty, so the caller's operation has had no effect.
                    throw e instanceof LeaseConflictException ? e
                            : NodeUnavailableException.of("the arena cannot reach its memory: " + e.getMessage(), e);
                }
            }
            Uninterruptibles.sleepUninterruptibly(backoffMillis, TimeUnit.MILLISECONDS);
        }
    }

    /// Gives the next step the whole timeout, even if one has just timed out.
    void stopFailingFast() {
        failsFastUntilNanos = clock.getAsLong();
    }

    /// Fails the arena for good, and returns the failure. Each later operation gets an exception of its own from `failure`.
    LeaseException lose(Supplier<LeaseException> failure) {
        loss = failure;
        return failure.get();
    }

    boolean isLost() {
        return loss != null;
    }

    void requireIntact() {
        Supplier<LeaseException> failure = loss;
        if (failure != null) {
            throw failure.get();
        }
    }
}
