package io.leasehold.structures.internal.retry;

import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.rdma.internal.shared.Threads;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// Ends the calls of one handle by their time or after an interrupt, plus a grace, whatever their attempts wait for. Thread-safe.
///
/// An attempt cannot be cut short: it may hold what other callers need, and only its end tells what it has taken. So it runs on a worker,
/// and the caller leaves it there. The worker then gives back what comes too late. An attempt of one round trip is [Begun] by the caller,
/// and needs a worker only if the response is slow.
public final class TimedCalls {
    /// How long a caller waits for a [Begun] attempt, and how often it looks whether it should leave.
    public static final long SLICE_NANOS = 100_000_000;
    /// The grace without its round trips, as for a client that has yet to connect.
    public static final long GRACE_NANOS_MIN = 1_000_000_000;
    /// A healthy attempt with nothing at stake waits at a node for less. Its caller should find it over after a cancellation.
    private static final long CANCELLED_NANOS = 3 * SLICE_NANOS;
    /// While so many attempts outlive their callers, no further one begins.
    private static final int LEFT_MAX = 8;
    private static final System.Logger LOG = System.getLogger(TimedCalls.class.getName());

    private final String what;
    private final Threads.Starter workers;
    private final LongSupplier clock;
    private final LongSupplier graceNanos;
    private final Set<Left> left = ConcurrentHashMap.newKeySet();
    /// The failure of an attempt that may have taken something after its consumer was told of nothing.
    private final AtomicReference<@Nullable LeaseException> untold = new AtomicReference<>();
    /// Whether the last attempt to end has found its node or its majority away.
    private volatile boolean isAway;

    /// An attempt whose caller has left.
    ///
    /// @param over completes when its result has gone back
    private record Left(Stake stake, CompletableFuture<?> over) {
    }

    /// @param what the calls, for messages
    /// @param graceNanos gives `Session.graceNanos`, and must not wait
    public TimedCalls(String what, Threads.Starter workers, LongSupplier clock, LongSupplier graceNanos) {
        this.what = what;
        this.workers = workers;
        this.clock = clock;
        this.graceNanos = graceNanos;
    }

    /// Begins a call on this thread.
    ///
    /// @param isCancelled whether the caller should leave before its time; only this thread asks it
    public Call begin(long timeoutNanos, BooleanSupplier isCancelled) {
        return new Call(timeoutNanos, isCancelled);
    }

    /// Waits up to `timeout` until the attempts that callers have left have given back what they took.
    public void awaitLeft(Duration timeout) {
        try {
            Uninterruptibles.getUninterruptibly(endOfStakes(), Durations.nanos(timeout), TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException _) {
            // Their callers have been told that the outcome is unknown.
        }
    }

    private CompletableFuture<?> endOfStakes() {
        return CompletableFuture.allOf(left.stream().filter(one -> one.stake.isRaised()).map(Left::over)
                .toArray(CompletableFuture<?>[]::new));
    }

    /// One call, through all its attempts. Not thread-safe.
    public final class Call {
        private final long startNanos = clock.getAsLong();
        private final long timeoutNanos;
        private final BooleanSupplier isCancelled;
        /// How much of the grace is spent. It grows by slices, so that a pause of this process does not use it up.
        private long overrunNanos;
        private @Nullable Stake last;

        private Call(long timeoutNanos, BooleanSupplier isCancelled) {
            this.timeoutNanos = timeoutNanos;
            this.isCancelled = isCancelled;
        }

        public long timeoutNanos() {
            return timeoutNanos;
        }

        /// Negative when the time is over.
        public long leftNanos() {
            return timeoutNanos - (clock.getAsLong() - startNanos);
        }

        public long graceNanos() {
            return graceNanos.getAsLong();
        }

        /// Whether its time has run out while its group may have been electing a leader.
        public boolean hasEndedInFailOver() {
            return leftNanos() <= 0 && last != null && last.mayAwaitElection();
        }

        /// Whether attempts have taken so much of the grace that no last one should follow.
        public boolean isOverrun() {
            return overrunNanos > SLICE_NANOS;
        }

        /// Makes an attempt, and keeps the interrupt status.
        ///
        /// @param quick runs on this thread, and waits for no longer than the grace; it gives `null` if it has had no effect
        /// @param whole runs on a worker, unless `quick` has an outcome
        /// @param giveBack gets a result that comes after the caller has left, on the worker
        /// @throws NodeUnavailableException if the caller leaves, and the attempt has no lasting effect
        /// @throws OutcomeUnknownException if the caller leaves while something is at [Stake]
        public <T> T attempt(Supplier<@Nullable Begun<T>> quick, Supplier<T> whole, Consumer<T> giveBack) {
            return attempt(quick, whole, giveBack, null);
        }

        /// As [#attempt], for a consumer. One that leaves while its group may be electing a leader gets `nothing`, since a fail-over is no
        /// outage. If that attempt then ends in doubt, the next one throws its failure.
        public <T> T take(Supplier<@Nullable Begun<T>> quick, Supplier<T> whole, Consumer<T> giveBack, Supplier<T> nothing) {
            LeaseException doubt = untold.get();
            if (doubt != null && untold.compareAndSet(doubt, null)) {
                throw OutcomeUnknownException.of(what + " has ended in doubt after an earlier caller left: " + doubt.getMessage(), doubt);
            }
            return attempt(quick, whole, giveBack, nothing);
        }

        private <T> T attempt(Supplier<@Nullable Begun<T>> quick, Supplier<T> whole, Consumer<T> giveBack, @Nullable Supplier<T> nothing) {
            if (!left.isEmpty() && !awaitTurn()) {
                if (nothing != null && !isAway && left.stream().allMatch(one -> one.stake.mayAwaitElection())) {
                    return nothing.get();
                }
                throw failure(false);
            }
            Begun<T> begun = tryQuickly(quick);
            if (begun != null && begun.isDone()) {
                return Objects.requireNonNull(begun.outcome().get());
            }
            Stake stake = new Stake(begun != null && begun.isUpdate());
            last = stake;
            T result = handOver(stake, begun == null ? whole : () -> Objects.requireNonNullElseGet(begun.outcome().get(), () -> {
                Stake.lower(false);
                return whole.get();
            }), giveBack, doubt -> untold.set(nothing != null && stake.mayAwaitElection() ? doubt : null));
            if (result != null) {
                return result;
            }
            boolean isAtStake = stake.leave();
            if (nothing != null && !isAway && stake.mayAwaitElection()) {
                return nothing.get();
            }
            throw failure(isAtStake);
        }

        /// As [#attempt], for a step that settles what the call has taken. It goes on if the caller leaves, and this returns `null` then.
        public <T> @Nullable T finish(Supplier<@Nullable Begun<T>> quick, Supplier<T> whole) {
            Begun<T> begun = tryQuickly(quick);
            return begun != null && begun.isDone() ? begun.outcome().get() : handOver(new Stake(true),
                    begun == null ? whole : () -> Objects.requireNonNullElseGet(begun.outcome().get(), whole), _ -> { }, _ -> { });
        }

        /// What it returns has an outcome if it is done.
        private <T> @Nullable Begun<T> tryQuickly(Supplier<@Nullable Begun<T>> quick) {
            long beganNanos = clock.getAsLong();
            Begun<T> begun = Begun.or(quick.get(), () -> null);
            if (begun == null || !begun.isDone()) {
                long spentNanos = clock.getAsLong() - beganNanos;
                long lateNanos = isCancelled.getAsBoolean() ? spentNanos : Math.min(spentNanos, -leftNanos());
                overrunNanos += Math.clamp(lateNanos, 0, Math.max(0, graceNanos() - overrunNanos - SLICE_NANOS));
            }
            return begun;
        }

        /// An attempt must not overtake an element that is about to arrive, or to go back. Returns false if the caller has to leave.
        private boolean awaitTurn() {
            Stake none = new Stake(false);
            CompletableFuture<?>[] all = left.stream().map(Left::over).toArray(CompletableFuture<?>[]::new);
            return (all.length < LEFT_MAX || await(CompletableFuture.anyOf(all), none)) && await(endOfStakes(), none);
        }

        /// Returns `null` if the caller has left.
        private <T> @Nullable T handOver(Stake stake, Supplier<T> attempt, Consumer<T> giveBack, Consumer<LeaseException> onLateDoubt) {
            CompletableFuture<T> outcome = new CompletableFuture<>();
            CompletableFuture<?> over = new CompletableFuture<>();
            workers.start(() -> {
                try {
                    T result = stake.run(attempt);
                    isAway = false;
                    if (!outcome.complete(result)) {
                        giveBack.accept(result);
                    }
                } catch (RuntimeException | Error e) {
                    isAway = e instanceof NodeUnavailableException || e instanceof OutcomeUnknownException;
                    if (!outcome.completeExceptionally(e)) {
                        if (e instanceof OutcomeUnknownException doubt) {
                            onLateDoubt.accept(doubt);
                        }
                        LOG.log(System.Logger.Level.DEBUG, what + " has failed after its caller left", e);
                    }
                } finally {
                    over.complete(null);
                }
            });
            if (await(outcome, stake) || !outcome.cancel(false)) {
                return Threads.await(outcome);
            }
            Left one = new Left(stake, over);
            left.add(one);
            CompletableFuture<?> _ = over.thenRun(() -> left.remove(one));
            return null;
        }

        /// Returns false if the caller has to leave before `end` is done.
        private boolean await(CompletableFuture<?> end, Stake stake) {
            while (!end.isDone()) {
                boolean leavesEarly = isCancelled.getAsBoolean();
                long leftNanos = leavesEarly ? 0 : leftNanos();
                long spareNanos = (leavesEarly && !stake.isRaised() ? CANCELLED_NANOS : graceNanos()) - overrunNanos;
                if (leftNanos <= 0 && spareNanos <= 0) {
                    return false;
                }
                long sliceNanos = Math.min(SLICE_NANOS, leftNanos > 0 ? leftNanos : spareNanos);
                if (!awaitSlice(end, sliceNanos) && leftNanos <= 0) {
                    overrunNanos += sliceNanos;
                }
            }
            return true;
        }

        private RuntimeException failure(boolean isAtStake) {
            return overdue(what, clock.getAsLong() - startNanos, isAtStake);
        }
    }

    /// The failure of a call whose caller leaves.
    public static LeaseException overdue(String what, long elapsedNanos, boolean isAtStake) {
        String ended = what + " gave up after " + elapsedNanos / 1_000_000 + " ms";
        return isAtStake ? OutcomeUnknownException.of(ended + ", and may yet take effect: its node has not responded. What is taken for it"
                + " goes back if the response still comes", null)
                : NodeUnavailableException.of(ended + " and had no effect; try again. The cause: its node is unreachable, too slow or short"
                        + " of memory", null);
    }

    private static boolean awaitSlice(CompletableFuture<?> end, long nanos) {
        try {
            Uninterruptibles.getUninterruptibly(end, nanos, TimeUnit.NANOSECONDS);
        } catch (ExecutionException | TimeoutException _) {
            // The state of the future tells the outcome.
        }
        return end.isDone();
    }
}
