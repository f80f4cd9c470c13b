package io.leasehold.structures;

import io.leasehold.lease.CapacityException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.client.async.HandleTimer;
import io.leasehold.structures.internal.retry.Durations;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/// Acquires the permits of a [RemoteSemaphore] without blocking the caller. Thread-safe.
///
/// A future fails as the blocking method would. Cancelling or completing it gives up its place in line, and a permit that is granted
/// meanwhile goes back. The calls of one handle are served in their order: the oldest waits at the node, and the others wait for their
/// turns without a thread. While 16,384 are pending, a further one fails with [CapacityException].
public final class AsyncRemoteSemaphore {
    private static final int PENDING_MAX = 16_384;
    /// The turns of others may use up a shorter time although permits are free.
    private static final long BRIEF_NANOS = 1_000_000_000;
    private static final Threads.Starter TASKS = Threads.task("leasehold-semaphore");

    private final RemoteSemaphore semaphore;
    private final LongSupplier clock;
    private final AtomicInteger pending = new AtomicInteger();
    /// The calls that wait for their turns. It guards the next field.
    private final SequencedSet<Call> line = new LinkedHashSet<>();
    private boolean isAsking;

    private record Call(CompletableFuture<? super Permit> future, long startNanos, long timeoutNanos, Runnable onNone) {
    }

    AsyncRemoteSemaphore(RemoteSemaphore semaphore, LongSupplier clock) {
        this.semaphore = semaphore;
        this.clock = clock;
    }

    /// See [RemoteSemaphore#acquire].
    public CompletableFuture<Permit> acquire() {
        CompletableFuture<Permit> future = new CompletableFuture<>();
        start(new Call(future, clock.getAsLong(), Long.MAX_VALUE, () -> { }));
        return future;
    }

    /// Completes with `null` if no permit comes in time; see [RemoteSemaphore#tryAcquire(Duration)]. If a timeout of less than a second
    /// ends before the call's turn, it asks the node once out of turn.
    public CompletableFuture<@Nullable Permit> tryAcquire(Duration timeout) {
        CompletableFuture<@Nullable Permit> future = new CompletableFuture<>();
        start(new Call(future, clock.getAsLong(), Durations.nanos(timeout), () -> future.complete(null)));
        return future;
    }

    private void start(Call call) {
        if (pending.getAndUpdate(count -> Math.min(count + 1, PENDING_MAX)) == PENDING_MAX) {
            call.future.completeExceptionally(CapacityException.of("the handle of " + semaphore + " has its limit of " + PENDING_MAX
                    + " pending futures"));
            return;
        }
        boolean isFirst;
        synchronized (line) {
            isFirst = !isAsking;
            isAsking = true;
            if (!isFirst) {
                line.add(call);
            }
        }
        Future<?> timer = isFirst || call.timeoutNanos == Long.MAX_VALUE ? null : HandleTimer.after(call.timeoutNanos, () -> expire(call));
        CompletableFuture<?> _ = call.future.whenComplete((_, _) -> {
            boolean _ = leaveLine(call);
            pending.decrementAndGet();
            if (timer != null) {
                timer.cancel(false);
            }
        });
        if (isFirst) {
            TASKS.start(() -> takeTurn(call));
        }
    }

    private boolean leaveLine(Call call) {
        synchronized (line) {
            return line.remove(call);
        }
    }

    private void expire(Call call) {
        if (leaveLine(call)) {
            TASKS.start(call.timeoutNanos < BRIEF_NANOS ? () -> ask(call).run() : call.onNone);
        }
    }

    /// The next turn begins before the future completes, since its stages may block.
    private void takeTurn(Call call) {
        Runnable completion = ask(call);
        Call next;
        synchronized (line) {
            next = line.isEmpty() ? null : line.removeFirst();
            isAsking = next != null;
        }
        if (next != null) {
            TASKS.start(() -> takeTurn(next));
        }
        completion.run();
    }

    private long leftNanos(Call call) {
        return Math.max(0, call.timeoutNanos - (clock.getAsLong() - call.startNanos));
    }

    /// Waits at the node, and returns the step that completes the future.
    private Runnable ask(Call call) {
        try {
            Permit permit = semaphore.await(leftNanos(call), true, call.future::isDone);
            return permit == null ? call.onNone : () -> {
                if (!call.future.complete(permit)) {
                    permit.close();
                }
            };
        } catch (RuntimeException | Error e) {
            if (e instanceof NodeUnavailableException && leftNanos(call) > 0) {
                failLine(e);
            }
            return () -> call.future.completeExceptionally(e);
        }
    }

    /// The handle's timeout is over, and each call would otherwise wait it out again.
    private void failLine(Throwable outage) {
        List<Call> all;
        synchronized (line) {
            all = List.copyOf(line);
            line.clear();
        }
        all.forEach(call -> TASKS.start(() -> call.future.completeExceptionally(outage)));
    }
}
