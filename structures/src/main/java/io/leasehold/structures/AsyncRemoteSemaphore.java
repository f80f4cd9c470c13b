package io.leasehold.structures;

import io.leasehold.rdma.internal.shared.Threads;
import io.leasehold.structures.internal.retry.Durations;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/// Acquires the permits of a [RemoteSemaphore] without blocking the caller. Thread-safe.
///
/// A future fails as the blocking method would. Cancelling or completing it gives up its place in line, and a permit that is granted
/// meanwhile goes back. Calls that overlap may reach the node in any order.
public final class AsyncRemoteSemaphore {
    private final RemoteSemaphore semaphore;

    AsyncRemoteSemaphore(RemoteSemaphore semaphore) {
        this.semaphore = semaphore;
    }

    /// See [RemoteSemaphore#acquire].
    public CompletableFuture<Permit> acquire() {
        CompletableFuture<Permit> future = new CompletableFuture<>();
        start(future, Long.MAX_VALUE, () -> { });
        return future;
    }

    /// Completes with `null` if no permit comes in time; see [RemoteSemaphore#tryAcquire(Duration)].
    public CompletableFuture<@Nullable Permit> tryAcquire(Duration timeout) {
        CompletableFuture<@Nullable Permit> future = new CompletableFuture<>();
        start(future, Durations.nanos(timeout), () -> future.complete(null));
        return future;
    }

    private void start(CompletableFuture<? super Permit> future, long timeoutNanos, Runnable onNone) {
        Threads.task("leasehold-semaphore").start(() -> {
            try {
                Permit permit = semaphore.await(timeoutNanos, true, future::isDone);
                if (permit == null) {
                    onNone.run();
                } else if (!future.complete(permit)) {
                    permit.close();
                }
            } catch (RuntimeException | Error e) {
                future.completeExceptionally(e);
            }
        });
    }
}
