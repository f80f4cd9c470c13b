package io.leasehold.rdma.internal.shared;

import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

/// Tells the application once that something has ended. Each of its futures completes apart from the others, so an action that blocks on
/// one delays no other. Thread-safe.
public final class Notice {
    private final String threadName;
    private final Queue<CompletableFuture<Void>> futures = new ConcurrentLinkedQueue<>();
    private volatile boolean isGiven;

    public Notice(String threadName) {
        this.threadName = threadName;
    }

    public CompletableFuture<Void> newFuture() {
        CompletableFuture<Void> future = new CompletableFuture<>();
        if (!isGiven) {
            futures.add(future);
        }
        if (isGiven) {
            future.complete(null);
        }
        return future;
    }

    /// Completes the futures in the background.
    public void give() {
        isGiven = true;
        futures.stream().filter(future -> !future.isDone())
                .forEach(future -> Threads.callback(threadName).start(() -> future.complete(null)));
    }

    /// Completes them before it returns if the application is the caller, and otherwise in the background.
    public void giveNow() {
        if (Threads.isVital()) {
            give();
        } else {
            isGiven = true;
            futures.forEach(future -> future.complete(null));
        }
    }
}
