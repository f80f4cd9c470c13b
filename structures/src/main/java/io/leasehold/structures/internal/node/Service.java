package io.leasehold.structures.internal.node;

import io.leasehold.lease.internal.resident.Declined;
import io.leasehold.lease.internal.resident.GrowingBuffer;
import io.leasehold.lease.internal.resident.ReaderMemory;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/// Runs the operations of all clients of one structure inside the node, as its resident engine. One thread at a time uses it.
public interface Service {
    /// Runs the operations, and appends their results.
    ///
    /// @param operations has an array without an offset
    /// @param mayWrite false for a query
    /// @param handle the node's number of the handle that makes an update; 0 for a query
    /// @throws Declined only if nothing has changed
    /// @throws java.nio.BufferUnderflowException if the operations are cut short; then nothing has changed either
    void serve(ByteBuffer operations, boolean mayWrite, long handle, GrowingBuffer results);

    /// Takes a query that waits up to `waitNanos` until a change gives it something to find, and returns the whole response.
    ///
    /// @throws Declined if the operations cannot wait
    /// @throws java.nio.BufferUnderflowException if they are cut short
    default CompletableFuture<byte[]> park(ByteBuffer operations, long waitNanos) {
        throw new Declined("the structure has no query that waits");
    }

    /// Whether an update that is willing to wait would have an effect now. It changes nothing, and may move the position.
    default boolean isReady(ByteBuffer operations) {
        return true;
    }

    /// Whether its queries need and change no state on the Java heap, so that they can run side by side.
    default boolean hasReaders() {
        return false;
    }

    /// Returns a service for the queries of another thread, if it [has such][#hasReaders()].
    default Service newReader(ReaderMemory memory) {
        throw new UnsupportedOperationException();
    }

    /// See [io.leasehold.lease.internal.resident.Resident#inspect].
    default void inspect() {
    }

    /// Whether it has state on the Java heap now, which the node then keeps without a client.
    default boolean isStateful() {
        return false;
    }

    default void close() {
    }
}
