package io.leasehold.structures;

import java.io.DataInput;
import java.io.DataOutput;
import java.io.IOException;
import java.util.Optional;

/// The code of a [ReplicatedObject]: a deterministic state machine that each replica runs on its Java heap.
///
/// Nodes find types by [java.util.ServiceLoader] when they start. One instance serves all objects of the type from several threads, so it
/// must keep no state of its own.
///
/// **Replicas stay alike only if the code is deterministic.** What an operation changes, returns or throws may depend on nothing but the
/// state and the operation: on no clock, random number or I/O, and not on the iteration order of a hash table.
///
/// @param <S> the state
/// @param <O> the operations, including queries
/// @param <R> their results
public interface ObjectType<S, O, R> {
    /// The longest encoding of an operation or a result.
    int BYTES_MAX = 4 << 20;

    /// The name by which nodes know the type, such as `votes/1`, of up to 200 bytes. An object keeps it and the names of the two codecs
    /// for good. Nodes replay old operations after a restart, so code that gives one another meaning needs another name.
    String name();

    /// The encoding of operations. Decoding must throw for an operation that this version does not know.
    Codec<O> operations();

    /// The encoding of results.
    Codec<R> results();

    /// Returns the state of a new object.
    S create();

    /// Refuses an operation by throwing, right before [#apply]. It must not change the state, so the caller learns that nothing happened.
    default void check(S state, O operation) {
    }

    /// Makes a change atomic. This method runs between [#check] and [#apply], changes nothing, and returns an action that restores all that
    /// `change` may touch. If `apply` throws, or its result cannot be encoded, the node runs the action, and the caller learns that nothing
    /// happened. Adding an undo changes the meaning of failed operations in the log, so a type that is in use needs a new [#name] for it.
    default Optional<Runnable> prepareUndo(S state, O change) {
        return Optional.empty();
    }

    /// Runs an operation or a query. If it throws an exception and has no [undo][#prepareUndo], what it has changed so far stays, on all
    /// replicas alike.
    R apply(S state, O operation);

    /// Whether an operation only reads. The leader alone runs such a query, beside other queries and as [#mayRunBeside] allows.
    default boolean isQuery(O operation) {
        return false;
    }

    /// Whether two changes may run in either order or at the same time, on different threads. In every state they must then leave the same
    /// state and have the same results, also if one of them throws halfway.
    default boolean commute(O first, O second) {
        return false;
    }

    /// Whether a query has the same result before, during and after a change, in every state. Neither then waits for the other.
    default boolean mayRunBeside(O query, O change) {
        return false;
    }

    /// Whether a change can make the state larger. Other changes still run when the nodes are full, or the caller is at its quota.
    default boolean mayGrow(O operation) {
        return true;
    }

    /// Estimates how much of the Java heap the state takes, for limits and quotas. Nodes ask after each log entry, so it must be quick.
    long sizeBytes(S state);

    /// Captures the state between two log entries. The object's group applies nothing meanwhile, so this should only copy what later
    /// operations may change, and leave the encoding to the [Snapshot]. Queries may run beside it.
    Snapshot snapshot(S state);

    /// Reads all that a [Snapshot] has written.
    S restore(DataInput in) throws IOException;

    /// A state as it was captured.
    @FunctionalInterface
    interface Snapshot {
        /// Writes the captured state. The node calls this on a separate thread, while later operations run.
        void writeTo(DataOutput out) throws IOException;

        /// Signals that the node is done with this snapshot, whether or not it was written. The node captures no further snapshot of the
        /// same state before this call.
        default void release() {
        }
    }
}
