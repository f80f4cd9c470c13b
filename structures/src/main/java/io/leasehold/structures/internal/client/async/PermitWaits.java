package io.leasehold.structures.internal.client.async;

import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/// Repeats the attempts of one handle when their refusals say so, without a thread for any of them. Thread-safe.
public final class PermitWaits {
    public static final long UNTIMED = Long.MAX_VALUE;
    /// A reset, a higher rate or a close may end a wait early.
    private static final long PAUSE_NANOS_MAX = TimeUnit.SECONDS.toNanos(1);

    private final String name;
    private final LongSupplier clock;
    private final LongSupplier graceNanos;
    private final Semaphore places = new Semaphore(AcceptedWork.PENDING_MAX);

    public PermitWaits(String name, LongSupplier clock, LongSupplier graceNanos) {
        this.name = name;
        this.clock = clock;
        this.graceNanos = graceNanos;
    }

    /// Returns a future of `granted`, or of `refused` as soon as no attempt can succeed in time. Its end stops the attempts.
    ///
    /// @param attempt must not block; cancelling its future succeeds only if it has no effect
    /// @param retryNanos is 0 for a grant
    public <A, T extends @Nullable Object> CompletableFuture<T> start(Supplier<CompletableFuture<A>> attempt, ToLongFunction<A> retryNanos,
            long timeoutNanos, T granted, T refused) {
        if (!places.tryAcquire()) {
            return CompletableFuture.failedFuture(new RejectedExecutionException("'" + name + "' has " + AcceptedWork.PENDING_MAX
                    + " waiters, so a further one had no effect; try again later"));
        }
        Wait<A, T> wait = new Wait<>(attempt, retryNanos, timeoutNanos, granted, refused);
        Future<?> limit = timeoutNanos == UNTIMED ? null
                : HandleTimer.after(timeoutNanos + graceNanos.getAsLong(), () -> Completions.THREADS.start(wait::giveUp));
        CompletableFuture<?> _ = wait.outcome.whenComplete((_, _) -> {
            places.release();
            if (limit != null) {
                limit.cancel(false);
            }
            boolean _ = wait.stop();
        });
        wait.tryOnce();
        return wait.outcome;
    }

    private final class Wait<A, T extends @Nullable Object> {
        final CompletableFuture<T> outcome = new CompletableFuture<>();
        private final long startNanos = clock.getAsLong();
        private final Supplier<CompletableFuture<A>> attempt;
        private final ToLongFunction<A> retryNanos;
        private final long timeoutNanos;
        private final T granted;
        private final T refused;
        // Guarded by this.
        /// The last attempt, or the pause after it.
        private Future<?> step = new CompletableFuture<>();
        private boolean isPausing = true;
        private boolean isStopped;

        Wait(Supplier<CompletableFuture<A>> attempt, ToLongFunction<A> retryNanos, long timeoutNanos, T granted, T refused) {
            this.attempt = attempt;
            this.retryNanos = retryNanos;
            this.timeoutNanos = timeoutNanos;
            this.granted = granted;
            this.refused = refused;
        }

        void tryOnce() {
            CompletableFuture<A> next;
            synchronized (this) {
                if (isStopped) {
                    return;
                }
                next = attempt.get();
                step = next;
                isPausing = false;
            }
            CompletableFuture<?> _ = next.whenComplete((result, failure) -> {
                if (failure == null) {
                    settle(retryNanos.applyAsLong(result));
                } else if (!next.isCancelled()) {
                    outcome.completeExceptionally(failure);
                }
            });
        }

        private void settle(long nanos) {
            if (nanos == 0 || nanos > timeoutNanos - (clock.getAsLong() - startNanos)) {
                outcome.complete(nanos == 0 ? granted : refused);
                return;
            }
            synchronized (this) {
                isPausing = true;
                step = HandleTimer.after(Math.min(nanos, PAUSE_NANOS_MAX), () -> Completions.THREADS.start(this::tryOnce));
            }
        }

        /// Returns false if an attempt may take permits all the same.
        synchronized boolean stop() {
            isStopped = true;
            return step.cancel(false) || isPausing;
        }

        void giveUp() {
            String what = "a wait for permits of '" + name + "' has outlasted its time";
            outcome.completeExceptionally(stop() ? NodeUnavailableException.of(what + " and had no effect: its node is too slow", null)
                    : OutcomeUnknownException.of(what + ", and may yet use them up: its node has not responded", null));
        }
    }
}
