package io.leasehold.structures.internal.client.queue.async;

import io.leasehold.structures.internal.client.async.AsyncOperation;
import java.util.List;

/// Serves the asynchronous operations at one end of a queue.
///
/// @param <R> its requests
interface QueueEnd<R extends QueueEnd.Request> {
    /// An operation, with what it wants.
    interface Request {
        AsyncOperation<?> operation();

        /// Whether it can be served in one step with the request before it.
        boolean joins(Request before);

        /// Notes the outcome that it has at a queue that is full, or empty.
        void giveUp();
    }

    /// Gives the first of some requests their outcomes, also if it throws.
    ///
    /// @param waits whether to wait for an unreachable node
    /// @return whether the queue was full, or empty, for those that it has left
    boolean serve(List<R> requests, boolean waits);
}
