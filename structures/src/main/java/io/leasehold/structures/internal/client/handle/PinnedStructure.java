package io.leasehold.structures.internal.client.handle;

import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Keeps an iteration on the structure that its first step has reached, even if the handle re-creates that later. Not thread-safe.
public final class PinnedStructure<E extends Engine<E>> {
    private final EngineRunner<E> calls;
    private @Nullable Handle<E> handle;

    public PinnedStructure(EngineRunner<E> calls) {
        this.calls = calls;
    }

    /// See [EngineRunner#call(Function)].
    public <T extends @Nullable Object> T call(Function<E, T> step) {
        Handle<E> known = handle;
        return known != null ? known.call(step) : calls.onHandle(tried -> {
            T result = tried.call(step);
            handle = tried;
            return result;
        });
    }
}
