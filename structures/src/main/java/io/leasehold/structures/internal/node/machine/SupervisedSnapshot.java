package io.leasehold.structures.internal.node.machine;

import com.google.common.base.Preconditions;
import io.leasehold.structures.ObjectType;
import java.lang.System.Logger.Level;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// A snapshot of a user's type, whose code cannot hold up the thread that writes it. One thread writes it, and then releases it.
public final class SupervisedSnapshot {
    private static final System.Logger LOG = System.getLogger(SupervisedSnapshot.class.getName());
    /// No node with this heap could restore more, and an endless loop would fill the disk.
    private static final double BYTES_MAX = 2.0 * Runtime.getRuntime().maxMemory();

    private final ObjectType.Snapshot snapshot;
    private final ObjectWorkers workers;
    private final long stateBytes;
    private final Consumer<CompletableFuture<?>> onRelease;
    private final AtomicBoolean isReleased = new AtomicBoolean();
    private CompletableFuture<Boolean> written = CompletableFuture.completedFuture(true);

    /// @param onRelease is given the end of the release, which may come late or never
    SupervisedSnapshot(ObjectType.Snapshot snapshot, ObjectWorkers workers, long stateBytes, Consumer<CompletableFuture<?>> onRelease) {
        this.snapshot = snapshot;
        this.workers = workers;
        this.stateBytes = stateBytes;
        this.onRelease = onRelease;
    }

    /// Writes it as [Chunks], and passes on a failure of `records`.
    ///
    /// @throws ExecutionException if the type has thrown or stalled
    public void writeTo(Consumer<byte[]> records) throws ExecutionException {
        CompletableFuture<Boolean> end = new CompletableFuture<>();
        written = end;
        AtomicLong bytes = new AtomicLong();
        Turnstile file = new Turnstile();
        try (file) {
            boolean _ = workers.superviseTransfer(() -> {
                try {
                    Chunks.write(snapshot, chunk -> {
                        Preconditions.checkState(bytes.addAndGet(chunk.length) <= BYTES_MAX, "it is twice as long as the Java heap");
                        byte[] _ = file.pass(() -> {
                            records.accept(chunk);
                            return chunk;
                        });
                    });
                    return true;
                } finally {
                    end.complete(true);
                }
            }, file::progress, () -> stateBytes);
        } catch (ExecutionException e) {
            file.requireIntact();
            throw e;
        }
    }

    /// Releases it now, or once a write that has stalled ends.
    public void release() {
        CompletableFuture<Boolean> released = new CompletableFuture<>();
        Runnable release = () -> {
            if (isReleased.getAndSet(true)) {
                return;
            }
            try {
                snapshot.release();
            } catch (RuntimeException | Error e) {
                LOG.log(Level.WARNING, "releasing the snapshot of an object failed", e);
            } finally {
                released.complete(true);
            }
        };
        try {
            CompletableFuture<Void> _ = workers.supervise(() -> written.thenRun(release), () -> 0);
        } catch (ExecutionException e) {
            LOG.log(Level.WARNING, "releasing the snapshot of an object has stalled", e);
        } catch (CancellationException _) {
            // The node is closing, and has no other thread for it.
            CompletableFuture<Void> _ = written.thenRun(release);
        }
        onRelease.accept(released);
    }
}
