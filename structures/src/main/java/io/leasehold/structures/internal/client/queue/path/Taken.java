package io.leasehold.structures.internal.client.queue.path;

import io.leasehold.structures.internal.format.queue.ElementPlace;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// An element that was taken from its slot, or claimed.
///
/// @param value the element, unless it could not be decoded
/// @param failure why it could not
/// @param place where it is, and held by whom, if it is in the queue still; `null` if it was taken
public record Taken<E>(@Nullable E value, @Nullable RuntimeException failure, @Nullable ElementPlace place) {
    /// The element.
    public E get() {
        if (value == null) {
            throw failureToDecode();
        }
        return value;
    }

    /// Why it has no value.
    public RuntimeException failureToDecode() {
        return failure != null ? failure : new IllegalStateException("the codec decoded null");
    }

    /// Where it is in the queue.
    public ElementPlace inQueue() {
        return Objects.requireNonNull(place, "an element that was taken is in no queue");
    }
}
