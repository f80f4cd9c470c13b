package io.leasehold.spring;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.cache.Cache.ValueRetrievalException;
import org.springframework.cache.Cache.ValueWrapper;

/// Runs a cache's asynchronous lookups. A hit stays on a pooled thread. Any other outcome can lead to the application's method, and so
/// continues on a thread that has inherited the caller's thread-local values. Thread-safe.
final class Retrievals {
    private final Executor pool;

    Retrievals(Executor pool) {
        this.pool = pool;
    }

    /// Spring calls the method from a stage of this future.
    CompletableFuture<?> lookUp(Supplier<@Nullable ValueWrapper> lookUp) {
        return start(lookUp, found -> found, () -> null);
    }

    CompletableFuture<?> start(Supplier<@Nullable ValueWrapper> lookUp, Function<ValueWrapper, @Nullable Object> onHit,
            Supplier<@Nullable Object> onMiss) {
        CompletableFuture<@Nullable Object> result = new CompletableFuture<>();
        Executor loader = Background.loader();
        pool.execute(failing(result, () -> {
            ValueWrapper found;
            try {
                found = lookUp.get();
            } catch (RuntimeException e) {
                loader.execute(() -> result.completeExceptionally(e));
                return;
            }
            if (found != null) {
                result.complete(onHit.apply(found));
            } else {
                loader.execute(failing(result, () -> result.complete(onMiss.get())));
            }
        }));
        return result;
    }

    /// Returns a job that fails `result` with what `step` throws, or with the exception of the application's method behind that.
    private static Runnable failing(CompletableFuture<?> result, Runnable step) {
        return () -> {
            try {
                step.run();
            } catch (RuntimeException | Error e) {
                Throwable cause = e;
                while ((cause instanceof ValueRetrievalException || cause instanceof ExecutionException) && cause.getCause() != null) {
                    cause = cause.getCause();
                }
                result.completeExceptionally(cause);
            }
        };
    }
}
