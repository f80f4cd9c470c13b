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
        Supplier<@Nullable T> known = () -> result;
        return new Begun<>(true, false, known);
    }

    /// Goes on with `next` if `first` is done, and has no outcome. Here and below, `null` stands for an attempt that has sent nothing.
    public static <T> @Nullable Begun<T> or(@Nullable Begun<T> first, Supplier<@Nullable Begun<T>> next) {
        if (first == null || !first.isDone) {
            return first;
        }
        T result = first.outcome.get();
        return result != null ? done(result) : next.get();
    }

    /// Adds a last step, which must not wait.
    public static <T, U> @Nullable Begun<U> then(@Nullable Begun<T> first, Function<T, @Nullable U> step) {
        if (first == null) {
            return null;
        }
        Supplier<@Nullable U> both = () -> {
            T result = first.outcome.get();
            return result == null ? null : step.apply(result);
        };
        return new Begun<>(first.isDone, first.isUpdate, both);
    }
}
