package io.leasehold.structures.internal.client.map.events;

import io.leasehold.structures.internal.protocol.map.EventPage;
import io.leasehold.structures.internal.protocol.map.Position;

/// Offers the event logs of a map, one for each partition. Thread-safe.
public interface EventSource {
    /// It may change when the map is created again.
    int partitions();

    /// Reads from a log that has the events of all changes which had completed before the call.
    EventPage events(int partition, Position after);

    /// Waits at the node for about a second, or until it may have an event behind `after`.
    void awaitEvents(int partition, Position after);
}
