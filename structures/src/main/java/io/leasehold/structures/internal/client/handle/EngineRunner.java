package io.leasehold.structures.internal.client.handle;

import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Runs a structure's public methods on its [Engine]. Thread-safe.
///
/// @param <E> the engine
public interface EngineRunner<E extends Engine<E>> {
    /// Applies `step`, and again for as long as it fails without effect because a node is unreachable, up to the handle's timeout.
    /// A caller passes what `step` needs as `argument` where a capturing lambda would be its only allocation.
    <A, T extends @Nullable Object> T call(A argument, BiFunction<E, A, T> step);

    /// As [#call(Object, BiFunction)].
    default <T extends @Nullable Object> T call(Function<E, T> step) {
        return call(step, (engine, function) -> function.apply(engine));
    }

    /// As [#call(Function)], without a result.
    default void run(Consumer<E> step) {
        call(step, (engine, consumer) -> {
            consumer.accept(engine);
            return consumer;
        });
    }

    /// Applies `use` to the [#handle()], and again to the next one if the structure has to be re-created.
    <T extends @Nullable Object> T onHandle(Function<Handle<E>, T> use);

    /// The handle of the structure that exists now. Iterators and deliveries keep it, since they must not move on to a re-created one.
    Handle<E> handle();

    /// Gives back what the handle holds, as soon as no operation is in flight.
    void close();
}
