package io.leasehold.lease.internal.resident;

import io.leasehold.lease.internal.ledger.Payer;
import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;

/// The engine of one heap. The node lets one thread at a time use it and its clients, except for [Client#tryRead].
public interface Resident {
    /// Makes the state of one session, on the control thread.
    ///
    /// @param caller the session's principal
    Client admit(Payer caller);

    /// Whether it has state that the heap lacks, so that the node keeps it after its last client.
    default boolean isStateful() {
        return false;
    }

    /// Looks for work that a one-sided writer has left behind. It runs as a [chore][Chores].
    default void inspect() {
    }

    /// Ends it, after its last client.
    default void close() {
    }

    /// The state of one session. Its two short methods may run while [#serve] waits within [ResidentMemory#reserve] or
    /// [ResidentMemory#pause].
    interface Client {
        /// Runs a request, which may hold anything, and appends a response of at least one byte. It does not throw.
        ///
        /// @param request has an array, and is valid only during the call
        /// @param mayWrite whether the caller has the right to change the heap
        void serve(ByteBuffer request, boolean mayWrite, GrowingBuffer response);

        /// As [#serve] for a query, on any thread and without the engine's locks. It returns false if the request needs those, and may have
        /// moved the positions of both buffers then.
        boolean tryRead(ByteBuffer request, GrowingBuffer response);

        /// Takes a query that may wait until a change completes it, and returns its response. It does not throw.
        ///
        /// The node ends the future when the call is withdrawn, its connection or session ends, the heap is sealed or destroyed, or the
        /// caller may no longer read.
        ///
        /// @param request as for [#serve]
        CompletableFuture<byte[]> park(ByteBuffer request);

        /// Whether a request asks for a change. It moves no position.
        boolean writes(ByteBuffer request);

        /// How long a request is willing to wait until it [is ready][#isReady]; 0 for most. Any thread may ask. It moves no position.
        long holdNanos(ByteBuffer request);

        /// Whether serving such a request now would get it further than waiting. It changes nothing, and does not throw.
        boolean isReady(ByteBuffer request);

        /// Draws the number of a handle that the first request with that number opens. Any thread may ask.
        long promiseHandle();

        /// Whether the node may close it without a loss to its session.
        boolean isIdle();

        void close();
    }
}
