package io.leasehold.structures.internal.client.handle;

import io.leasehold.structures.internal.memory.Census;
import io.leasehold.structures.internal.memory.Memory;
import io.leasehold.structures.internal.memory.Sweeper;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/// Runs the operations of a structure on one [Memory].
///
/// @param <E> the implementing type
public interface Engine<E extends Engine<E>> {
    /// Returns the same structure on another memory, with the caches and hints of this one. It does not ask the node.
    E on(Memory memory);

    /// Returns the structure's part in one sweep. The default suits a structure without blocks.
    default Sweeper sweeper() {
        return (_, _) -> { };
    }

    /// Returns the means to recount the structure; `null` unless a dead client can leave its stored size wrong.
    default @Nullable Census census() {
        return null;
    }

    /// Removes what has expired, for an operation that lacks memory. It stops after about `limit`, and returns whether it found anything.
    default boolean shed(Duration limit) {
        return false;
    }

    /// Whether the structure can move to another node as a whole, and its handle is to go on there.
    default boolean followsMoves() {
        return false;
    }

    /// Gives back what the engine holds besides its memory, when its last operation has ended.
    default void close() {
    }
}
