package io.leasehold.structures.internal.retry;

import io.leasehold.lease.OutcomeUnknownException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Tells a caller that leaves an attempt whether that may have an effect. An attempt without any so far then gets none. Thread-safe.
///
/// Whatever puts or takes an element or a job must [#raise] the stake of its thread before it sends the request.
public final class Stake {
    private static final ScopedValue<Stake> CURRENT = ScopedValue.newInstance();
    private static final int RAISED = 1;
    private static final int LEFT = 2;

    private final AtomicInteger state;
    private final FailOver failOver;
    private final CompletableFuture<@Nullable OutcomeUnknownException> doubt = new CompletableFuture<>();

    /// @param isRaised whether a change has been sent already
    Stake(boolean isRaised, FailOver failOver) {
        state = new AtomicInteger(isRaised ? RAISED : 0);
        this.failOver = failOver;
    }

    /// Runs the attempt on this thread.
    public <T extends @Nullable Object> T run(Supplier<T> attempt) {
        return ScopedValue.where(CURRENT, this).call(attempt::get);
    }

    /// Returns whether the attempt may have an effect.
    public boolean leave() {
        return (state.getAndUpdate(bits -> bits | LEFT) & RAISED) != 0;
    }

    /// Whether a caller has left, and the attempt can have no effect any more.
    public boolean isVoid() {
        return state.get() == LEFT;
    }

    boolean isRaised() {
        return (state.get() & RAISED) != 0;
    }

    /// Whether the attempt may be asking one replica after the other. Each raises the stake for a moment, so its caller should [#leave] a
    /// little before it has to tell the outcome.
    public boolean mayAwaitElection() {
        return failOver.isPossible();
    }

    /// Notes that the attempt is over, and has given back what came too late.
    public void end(@Nullable Throwable failure) {
        doubt.complete(failure instanceof OutcomeUnknownException unknown ? unknown : null);
    }

    /// Completes at the [#end], with the failure if that leaves the effect in doubt.
    CompletableFuture<@Nullable OutcomeUnknownException> whenEnded() {
        return doubt;
    }

    /// Notes that this thread's attempt looks for the leader of a group with so many replicas.
    public static void noteSearch(IntSupplier replicas) {
        if (CURRENT.isBound()) {
            CURRENT.get().failOver.noteSearch(replicas.getAsInt());
        }
    }

    /// Notes that a leader has responded to this thread's attempt.
    public static void noteLeader() {
        if (CURRENT.isBound()) {
            CURRENT.get().failOver.noteLeader();
        }
    }

    /// Whether this thread's attempt may have an effect.
    public static boolean isAnyRaised() {
        return CURRENT.isBound() && CURRENT.get().isRaised();
    }

    /// Whether this thread runs an attempt whose caller has left.
    public static boolean isLeft() {
        return CURRENT.isBound() && (CURRENT.get().state.get() & LEFT) != 0;
    }

    /// Comes before a request that may have an effect.
    ///
    /// @throws CancellationException if the caller has left, and has been told that there is none
    public static void raise() {
        if (CURRENT.isBound() && CURRENT.get().state.getAndUpdate(bits -> bits == LEFT ? bits : bits | RAISED) == LEFT) {
            throw new CancellationException("the caller has left");
        }
    }

    /// Comes after a request that is known to have had no effect.
    ///
    /// @param wasRaised what [#isAnyRaised] said before the request
    public static void lower(boolean wasRaised) {
        if (!wasRaised && CURRENT.isBound()) {
            CURRENT.get().state.updateAndGet(bits -> bits & ~RAISED);
        }
    }
}
