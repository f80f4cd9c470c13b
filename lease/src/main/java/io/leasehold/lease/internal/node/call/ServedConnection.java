package io.leasehold.lease.internal.node.call;

import io.leasehold.lease.internal.signals.LimitUsage;
import java.util.List;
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

    /// How near it is to the limits on a session's calls in flight.
    List<LimitUsage> limits();
}
