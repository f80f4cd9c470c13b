package io.leasehold.structures.internal.retry;

import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// An attempt of one round trip that a caller has begun on its own thread, and that any thread can finish.
///
/// @param isDone whether `outcome` returns without waiting
/// @param isUpdate whether its request may have an effect
/// @param outcome has to be asked exactly once. It gives `null` if there was no effect, and the attempt has to be made in full.
public record Begun<T>(boolean isDone, boolean isUpdate, Supplier<@Nullable T> outcome) {
    public static <T> Begun<T> done(T result) {
        return new Begun<>(true, false, () -> result);
    }

    /// The same attempt with a last step, which must not wait.
    public <U> Begun<U> then(Function<T, @Nullable U> step) {
        return new Begun<>(isDone, isUpdate, () -> {
            T result = outcome.get();
            return result == null ? null : step.apply(result);
        });
    }
}
