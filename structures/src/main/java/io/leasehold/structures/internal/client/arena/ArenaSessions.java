package io.leasehold.structures.internal.client.arena;

import com.google.common.collect.Comparators;
import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.CapacityException;
import io.leasehold.lease.LeaseConflictException;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.lease.Placement;
import io.leasehold.lease.Session;
import io.leasehold.structures.internal.retry.Pacing;
import io.leasehold.structures.internal.retry.Retry;
import io.leasehold.structures.internal.retry.TimeLimit;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.IntFunction;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Keeps an arena's sessions at its nodes, retries through an outage, and notes the loss that ends the arena. Thread-safe.
public final class ArenaSessions {
    private static final Duration TERM = Duration.ofSeconds(10);
    /// The callers that queued behind one that timed out get a single attempt, or each would add a timeout of its own.
    private static final long FAIL_FAST_NANOS = 100_000_000;

    private final Session session;
    private final Retry retry;
    private final LongSupplier clock;
    private final Map<Integer, Session> open = new ConcurrentHashMap<>();
    private volatile long failsFastUntilNanos;
    private volatile @Nullable Supplier<LeaseException> loss;

    public ArenaSessions(Session session, TimeLimit timeout, Pacing pacing) {
        this.session = session;
        retry = new Retry("an operation on the arena", timeout, pacing);
        clock = pacing.clock();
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

    /// Creates something at the next node that has room, in one attempt.
    <T> T anywhere(IntFunction<T> create) {
        LeaseException failure = NodeUnavailableException.of("the cluster has no memory node", null);
        for (int node : all().nodes(Placement.anywhere())) {
            try {
                return create.apply(node);
            } catch (CapacityException | NodeUnavailableException e) {
                // If the live nodes are full, the caller should learn that now, and not wait for a dead one.
                failure = failure instanceof CapacityException ? failure : e;
            }
        }
        throw failure;
    }

    /// The term of an arena's leases at a node.
    static Duration term(Session at) {
        return Comparators.min(TERM, at.maxTerm());
    }

    /// Repeats an idempotent step while a lease lapses or a node is away. A write-back in doubt leaves its pages dirty, so the caller's
    /// operation has had no effect.
    <T> T retry(Supplier<T> step) {
        boolean failsFast = clock.getAsLong() - failsFastUntilNanos < 0;
        AtomicBoolean wasDenied = new AtomicBoolean();
        return retry.run((failure, deadline) -> switch (failure) {
            // The node may have ended a lease early. If its policy is the reason, it refuses the new lease too.
            case AccessDeniedException _ -> !wasDenied.getAndSet(true);
            case LeaseExpiredException _, LeaseConflictException _, NodeUnavailableException _, OutcomeUnknownException _ -> {
                requireIntact();
                if (failsFast || deadline.isOver()) {
                    failsFastUntilNanos = clock.getAsLong() + FAIL_FAST_NANOS;
                    throw deadline.giveUp(failure);
                }
                yield true;
            }
            default -> false;
        }, () -> {
            requireIntact();
            return step.get();
        });
    }

    /// As [#retry], for two steps of which a later opener sees the second. The failure says whether that may have taken effect.
    void commit(Runnable prepare, Runnable publish) {
        AtomicBoolean isInDoubt = new AtomicBoolean();
        try {
            retry(() -> {
                prepare.run();
                try {
                    publish.run();
                } catch (LeaseException e) {
                    isInDoubt.compareAndSet(false, e.effect() == LeaseException.Effect.UNKNOWN);
                    throw e;
                }
                return true;
            });
        } catch (LeaseException e) {
            throw isInDoubt.get() ? e.afterPartialEffect() : e;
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
