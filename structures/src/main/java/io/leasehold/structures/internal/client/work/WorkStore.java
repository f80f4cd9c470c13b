package io.leasehold.structures.internal.client.work;

import io.leasehold.structures.internal.client.handle.Share;
import io.leasehold.structures.internal.format.work.WorkShape;
import io.leasehold.structures.internal.protocol.work.WorkOperation;
import io.leasehold.structures.internal.protocol.work.WorkResult;
import io.leasehold.structures.internal.retry.Begun;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Gives a client the state of a work queue. Thread-safe.
public interface WorkStore extends Share.Store {
    /// Runs operations on one queue, and never on a re-created one, where ids and receipts mean other jobs.
    interface Target {
        /// Runs an operation once. Unless it `waits`, it fails soon at an unreachable node.
        ///
        /// @throws UnsupportedOperationException if it [needs an upgrade][WorkOperation#needsUpgrade] of a node
        WorkResult run(WorkOperation operation, boolean waits);

        /// Where to settle the jobs that the last operation has received.
        default Target forReceived() {
            return this;
        }
    }

    /// Applies `use` to the queue, and again to the next one if it has to be re-created.
    <T extends @Nullable Object> T apply(Function<Target, T> use);

    /// Begins an update on this thread; `null` if it has sent nothing.
    ///
    /// @param use gets the result, and must not wait
    default <T> @Nullable Begun<T> begin(WorkOperation update, BiFunction<Target, WorkResult, T> use) {
        return null;
    }

    /// Reads the settings.
    WorkShape shape();

    /// Sets what is stated, unless the principal may only read the queue.
    void configure(WorkShape.Wanted stated);

    static UnsupportedOperationException needsUpgrade(String what) {
        return new UnsupportedOperationException(what + " had no effect: it needs nodes that are all newer than 0.3.0");
    }

    /// Completes when a line that was [idle][WorkResult.Idle] may have a job. It does not block.
    CompletableFuture<?> watch(boolean isDead);
}
