package io.leasehold.structures.internal.retry;

import com.google.common.collect.Sets;
import com.google.common.util.concurrent.Uninterruptibles;
import io.leasehold.lease.LeaseException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.lease.OutcomeUnknownException;
import io.leasehold.rdma.internal.shared.Threads;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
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
///
/// A [FailOver] is no outage, so a caller that leaves during one gets nothing instead of a failure, unless its element may yet arrive.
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
    private final FailOver failOver;
    /// The attempts whose callers have left.
    private final Set<Stake> left = ConcurrentHashMap.newKeySet();
    /// The attempts that may take something although their consumers were told of nothing. One that ends in doubt stays until it is told.
    private final Set<Stake> untold = ConcurrentHashMap.newKeySet();
    /// Guarded by this.
    private boolean isClosed;

    /// @param what the calls, for messages
    /// @param graceNanos gives `Session.graceNanos`, and must not wait
    public TimedCalls(String what, Threads.Starter workers, FailOver failOver, LongSupplier graceNanos) {
        this.what = what;
        this.workers = workers;
        this.failOver = failOver;
        clock = failOver.clock();
        this.graceNanos = graceNanos;
    }

    /// Begins a call on this thread.
    ///
    /// @param isCancelled whether the caller should leave before its time; only this thread asks it
    public Call begin(long timeoutNanos, BooleanSupplier isCancelled) {
        return new Call(timeoutNanos, isCancelled);
    }

    /// The stake of an attempt that its caller runs, and has to [end][Stake#end].
    public Stake newStake() {
        return new Stake(false, failOver);
    }

    /// Returns the failure of a call whose caller leaves, or `null` if it ends as at a full or an empty queue.
    ///
    /// @param stake that of its attempt; `null` if it has none in flight
    /// @param takes whether the attempt gives back what it gets late
    public synchronized @Nullable LeaseException leave(long startNanos, @Nullable Stake stake, boolean takes) {
        Stake raised = stake != null && stake.leave() ? stake : null;
        if (!failOver.mayExplain(startNanos) || (raised != null && (!takes || isClosed))) {
            return overdue(clock.getAsLong() - startNanos, raised != null);
        }
        if (raised != null && untold.add(raised)) {
            CompletableFuture<?> _ = raised.whenEnded().thenAccept(doubt -> {
                if (doubt == null) {
                    untold.remove(raised);
                } else {
                    LOG.log(System.Logger.Level.WARNING, lateDoubt(), doubt);
                }
            });
        }
        return null;
    }

    private String lateDoubt() {
        return what + " has ended in doubt after an earlier caller left";
    }

    /// Throws, once, the failure of an attempt that has ended in doubt after its consumer was told of nothing.
    public void tellDoubt() {
        if (untold.isEmpty()) {
            return;
        }
        for (Stake stake : List.copyOf(untold)) {
            OutcomeUnknownException doubt = stake.whenEnded().getNow(null);
            if (doubt != null && untold.remove(stake)) {
                throw OutcomeUnknownException.of(lateDoubt() + ": " + doubt.getMessage(), doubt);
            }
        }
    }

    /// Waits up to `timeout` until the attempts that callers have left have given back what they took. A caller that leaves an attempt
    /// later learns itself what is at stake.
    public void close(Duration timeout) {
        synchronized (this) {
            isClosed = true;
        }
        boolean _ = awaitUpTo(endOf(Sets.union(left, untold)), Durations.nanos(timeout));
    }

    /// Comes after [#close] if nothing brings back what a lost response held.
    ///
    /// @throws OutcomeUnknownException if an attempt may have taken something, and no consumer has been told so
    public void requireNoLoss() {
        List<Stake> doubtful = untold.stream()
                .filter(stake -> stake.whenEnded().isDone() ? stake.whenEnded().resultNow() != null : stake.isRaised()).toList();
        untold.clear();
        if (!doubtful.isEmpty()) {
            throw OutcomeUnknownException.of(lateDoubt() + ": the handle is closed, but " + doubtful.size()
                    + " of its requests have had no response, and the elements that they may have taken are lost",
                    doubtful.getFirst().whenEnded().getNow(null));
        }
    }

    private static CompletableFuture<?> endOf(Set<Stake> attempts) {
        return CompletableFuture.allOf(
                attempts.stream().filter(Stake::isRaised).map(Stake::whenEnded).toArray(CompletableFuture<?>[]::new));
    }

    /// One call, through all its attempts. Not thread-safe.
    public final class Call {
        private final long startNanos = clock.getAsLong();
        private final long timeoutNanos;
        private final BooleanSupplier isCancelled;
        /// How much of the grace is spent. It grows by slices, so that a pause of this process does not use it up.
        private long overrunNanos;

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

        /// Whether its time has run out while its group may have been electing a leader. It comes after an attempt has found none.
        public boolean hasEndedInFailOver() {
            return failOver.mayExplain(startNanos) && leftNanos() <= 0;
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
        /// @param nothing gives the result of a caller that leaves without a failure
        /// @throws NodeUnavailableException if the caller leaves during an outage, and the attempt has no lasting effect
        /// @throws OutcomeUnknownException if the caller leaves while something is at [Stake]
        public <T> T attempt(Supplier<@Nullable Begun<T>> quick, Supplier<T> whole, Consumer<T> giveBack, Supplier<T> nothing) {
            return attempt(quick, whole, giveBack, nothing, false);
        }

        /// As [#attempt], for a consumer. During a fail-over it gets `nothing` even if something is at stake. If that attempt then ends in
        /// doubt, a later one throws its failure.
        public <T> T take(Supplier<@Nullable Begun<T>> quick, Supplier<T> whole, Consumer<T> giveBack, Supplier<T> nothing) {
            return attempt(quick, whole, giveBack, nothing, true);
        }

        private <T> T attempt(Supplier<@Nullable Begun<T>> quick, Supplier<T> whole, Consumer<T> giveBack, Supplier<T> nothing,
                boolean takes) {
            Stake stake = null;
            if (left.isEmpty() || awaitTurn()) {
                tellDoubt();
                Begun<T> begun = tryQuickly(quick);
                if (begun != null && begun.isDone()) {
                    return Objects.requireNonNull(begun.outcome().get());
                }
                stake = new Stake(begun != null && begun.isUpdate(), failOver);
                T result = handOver(stake, begun == null ? whole : () -> Objects.requireNonNullElseGet(begun.outcome().get(), () -> {
                    Stake.lower(false);
                    return whole.get();
                }), giveBack);
                if (result != null) {
                    return result;
                }
            }
            LeaseException failure = leave(startNanos, stake, takes);
            if (failure == null || (failure instanceof NodeUnavailableException && isCancelled.getAsBoolean())) {
                return nothing.get();
            }
            throw failure;
        }

        /// As [#attempt], for a step that settles what the call has taken. It goes on if the caller leaves, and this returns `null` then.
        public <T> @Nullable T finish(Supplier<@Nullable Begun<T>> quick, Supplier<T> whole) {
            Begun<T> begun = tryQuickly(quick);
            return begun != null && begun.isDone() ? begun.outcome().get() : handOver(new Stake(true, failOver),
                    begun == null ? whole : () -> Objects.requireNonNullElseGet(begun.outcome().get(), whole), _ -> { });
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
            Stake none = newStake();
            CompletableFuture<?>[] all = left.stream().map(Stake::whenEnded).toArray(CompletableFuture<?>[]::new);
            return (all.length < LEFT_MAX || await(CompletableFuture.anyOf(all), none)) && await(endOf(left), none);
        }

        /// Returns `null` if the caller has left.
        private <T> @Nullable T handOver(Stake stake, Supplier<T> attempt, Consumer<T> giveBack) {
            CompletableFuture<T> outcome = new CompletableFuture<>();
            workers.start(() -> {
                Throwable failure = null;
                try {
                    T result = stake.run(attempt);
                    if (!outcome.complete(result)) {
                        giveBack.accept(result);
                    }
                } catch (RuntimeException | Error e) {
                    failure = e;
                    if (!outcome.completeExceptionally(e)) {
                        LOG.log(System.Logger.Level.DEBUG, what + " has failed after its caller left", e);
                    }
                } finally {
                    stake.end(failure);
                }
            });
            // A void stake cancels its attempt.
            if (await(outcome, stake) ? !(outcome.isCancelled() && stake.isVoid()) : !outcome.cancel(false)) {
                return Threads.await(outcome);
            }
            left.add(stake);
            CompletableFuture<?> _ = stake.whenEnded().thenRun(() -> left.remove(stake));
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
                if (leftNanos <= 0 && spareNanos <= SLICE_NANOS && stake.mayAwaitElection()) {
                    boolean _ = stake.leave();
                }
                long sliceNanos = Math.min(SLICE_NANOS, leftNanos > 0 ? leftNanos : spareNanos);
                if (!awaitUpTo(end, sliceNanos) && leftNanos <= 0) {
                    overrunNanos += sliceNanos;
                }
            }
            return true;
        }
    }

    private LeaseException overdue(long elapsedNanos, boolean isAtStake) {
        String ended = what + " gave up after " + elapsedNanos / 1_000_000 + " ms";
        return isAtStake ? OutcomeUnknownException.of(ended + ", and may yet take effect: its node has not responded. What is taken for it"
                + " goes back if the response still comes", null)
                : NodeUnavailableException.of(ended + " and had no effect; try again. The cause: its node is unreachable, too slow or short"
                        + " of memory", null);
    }

    private static boolean awaitUpTo(CompletableFuture<?> end, long nanos) {
        try {
            Uninterruptibles.getUninterruptibly(end, nanos, TimeUnit.NANOSECONDS);
        } catch (CancellationException | ExecutionException | TimeoutException _) {
            // The state of the future tells the outcome.
        }
        return end.isDone();
    }
}
