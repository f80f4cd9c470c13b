package io.leasehold.structures.internal.retry;

import java.util.concurrent.CancellationException;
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
    private volatile boolean mayAwaitElection;

    /// @param isRaised whether a change has been sent already
    public Stake(boolean isRaised) {
        state = new AtomicInteger(isRaised ? RAISED : 0);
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

    boolean mayAwaitElection() {
        return mayAwaitElection;
    }

    /// Notes how many replicas the group has to which this thread's attempt goes.
    public static void noteReplicas(IntSupplier count) {
        if (CURRENT.isBound() && count.getAsInt() > 1) {
            CURRENT.get().mayAwaitElection = true;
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
