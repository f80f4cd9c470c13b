package io.leasehold.structures.internal.client.map.events;

import io.leasehold.structures.internal.protocol.map.EventPage;
import io.leasehold.structures.internal.protocol.map.Position;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/// Offers the event logs of a map, one for each partition. Thread-safe.
public interface EventSource {
    /// It may change when the map is created again.
    int partitions();

    /// Reads from a log that has the events of all changes which had completed before the call.
    EventPage events(int partition, Position after);

    /// Parks a read at the node, which the next write completes with the page behind `after`. The page is empty if no write has come for a
    /// while. Cancelling the future withdraws the read, and what depends on the future must not block.
    ///
    /// It neither connects nor retries. If the future fails or holds no page, [#events] has to read, and reports what is wrong.
    ///
    /// @param lingerNanos how long the calling thread may stay to receive the page itself; it waits for nothing else
    CompletableFuture<Optional<EventPage>> parkRead(int partition, Position after, long lingerNanos);

    /// The result of [#parkRead] that leaves the work to [#events].
    static CompletableFuture<Optional<EventPage>> noPage() {
        return CompletableFuture.completedFuture(Optional.empty());
    }

    /// Returns the page of a call. Unlike a plain dependent stage, it passes a cancellation back.
    static <T> CompletableFuture<Optional<EventPage>> pageOf(CompletableFuture<T> call, Function<T, Optional<EventPage>> decoding) {
        CompletableFuture<Optional<EventPage>> page = call.thenApply(decoding);
        CompletableFuture<?> _ = page.whenComplete((_, _) -> call.cancel(false));
        return page;
    }
}
