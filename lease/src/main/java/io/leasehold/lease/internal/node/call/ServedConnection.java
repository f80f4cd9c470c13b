package io.leasehold.lease.internal.node.call;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/// The node's end of a connection that carries calls. It runs tasks on the thread that serves it, until it ends. Thread-safe.
interface ServedConnection extends Executor {

    /// Cancels all calls and closes the connection, without waiting.
    ///
    /// @return whether this was the first request to stop
    boolean stop();

    /// Completes when the connection is closed.
    CompletableFuture<Void> ended();
}
