package io.leasehold.spring;

import com.google.common.util.concurrent.Uninterruptibles;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeoutException;

/// Writes the notices of sessions in the background, and those of one session in order. Thread-safe.
///
/// A request waits briefly for its write, so that the session's next request finds the notice from any process. While a write is overdue
/// no request waits, since the node of a notice may be down while that of its session is not.
final class NoticeWrites {
    private static final int PENDING_BYTES_MAX = 64 << 20;
    /// Stands for the thread and the objects of a write.
    private static final int OVERHEAD_BYTES = 4 << 10;

    private final Duration patience;
    private final Semaphore room = new Semaphore(PENDING_BYTES_MAX);
    private final Map<String, CompletableFuture<?>> lastWrites = new ConcurrentHashMap<>();
    private final Set<CompletableFuture<?>> overdue = ConcurrentHashMap.newKeySet();

    NoticeWrites(Duration patience) {
        this.patience = patience;
    }

    /// Returns false if too many writes are pending, and this one will not run.
    boolean submit(String id, int bytes, Runnable write) {
        if (!room.tryAcquire(bytes + OVERHEAD_BYTES)) {
            return false;
        }
        CompletableFuture<?> done = new CompletableFuture<>();
        CompletableFuture<?> previous = lastWrites.put(id, done);
        Background.start(() -> {
            try {
                Optional.ofNullable(previous).ifPresent(CompletableFuture::join);
                write.run();
            } finally {
                lastWrites.remove(id, done);
                room.release(bytes + OVERHEAD_BYTES);
                done.complete(null);
                overdue.removeIf(CompletableFuture::isDone);
            }
        });
        if (overdue.isEmpty() && !await(done, patience)) {
            overdue.add(done);
            overdue.removeIf(CompletableFuture::isDone);
        }
        return true;
    }

    /// Returns whether the writes that are pending now have ended in time.
    boolean awaitAll(Duration limit) {
        return await(CompletableFuture.allOf(lastWrites.values().toArray(CompletableFuture<?>[]::new)), limit);
    }

    private static boolean await(Future<?> write, Duration limit) {
        try {
            Uninterruptibles.getUninterruptibly(write, limit);
            return true;
        } catch (ExecutionException | TimeoutException _) {
            return false;
        }
    }
}
