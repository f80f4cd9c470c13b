package io.leasehold.structures.internal.client.handle;

import io.leasehold.lease.RemoteHeap;
import io.leasehold.lease.internal.names.HeapSighting;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Remembers the heaps that a client has looked up, by the names of their structures. They are only hints. Thread-safe.
public final class RecentHeaps {

    private static final int NAMES_MAX = 1024;

    private final Map<String, Recent> byName = new ConcurrentHashMap<>();

    /// A heap without its sighting.
    ///
    /// @param isServed whether the node's engine has admitted the client
    public record Recent(RemoteHeap heap, boolean isOfCluster, boolean isServed) {
    }

    public void add(String name, RemoteHeap heap, boolean isOfCluster) {
        HeapSighting<RemoteHeap> seen = heap.sighting();
        if (byName.size() >= NAMES_MAX) {
            byName.clear();
        }
        byName.put(name, new Recent(heap.seen(null), isOfCluster, seen != null && seen.isServed()));
    }

    public @Nullable Recent find(String name) {
        return byName.get(name);
    }

    public @Nullable Recent remove(String name) {
        return byName.remove(name);
    }
}
