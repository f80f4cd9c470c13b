package io.leasehold.rdma.internal.soft;

import java.io.IOException;

/// A wire to another process, with a thread of its own.
sealed interface RemoteWire extends Wire, PolledWire permits TcpWire, RingWire {
    /// Begins to serve. The queue pair has the wire already.
    void start();

    /// Whether this thread is the one that serves: the end of the wire waits for it.
    boolean isServedHere();

    /// Releases what a wire holds that was never started.
    void discard();

    // ---- the steps that depend on the transport, which WireLifeCycle calls

    /// Runs before the thread starts.
    default void prepare() {
    }

    /// Hands a wire that has no thread to its loop.
    default void enterLoop() {
    }

    /// Handles frames on the wire's thread, until the connection has ended or fails. After a loop it only throws what that has met.
    void serve() throws IOException;

    /// Wakes the thread. Harmless before it has started and after [#release()].
    void wake();

    /// Completes the sentence "the connection to the peer ..." for a failure of [#serve()].
    String describe(IOException failure);

    /// Runs at most once, when a failure ends the connection and before the queue pair learns of it.
    default void onBroken() {
    }

    /// Delivers the last responses to the peer, after [#serve()].
    default void linger() {
    }

    /// Closes the connection and frees what the transport holds.
    void release();
}
