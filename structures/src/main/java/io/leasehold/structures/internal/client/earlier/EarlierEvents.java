package io.leasehold.structures.internal.client.earlier;

import io.leasehold.structures.internal.client.map.events.EventSource;
import io.leasehold.structures.internal.client.memory.HeapMemory;
import io.leasehold.structures.internal.protocol.map.EventPage;
import io.leasehold.structures.internal.protocol.map.Position;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/// Waits for events at a node of 0.5.0 or earlier, which only tells that the word with the number of the last event has changed.
public final class EarlierEvents {
    private static final Duration WAIT = Duration.ofSeconds(1);

    private EarlierEvents() {
    }

    /// As [EventSource#parkRead], but it never holds a page.
    public static CompletableFuture<Optional<EventPage>> awaitWord(HeapMemory memory, long address, Position after) {
        CompletableFuture<Boolean> change = memory.awaitChange(Map.of(address, after.sequence()), WAIT);
        return change == null ? EventSource.noPage() : EventSource.pageOf(change, _ -> Optional.empty());
    }
}
