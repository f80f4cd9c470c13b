package io.leasehold.structures.internal.client.memory;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.ToLongFunction;

/// Remembers the nodes that have refused an allocation lately. A full node may take seconds to refuse, since it first waits for memory to
/// return, so a structure asks the other nodes first. Thread-safe.
final class FullNodes {
    static final long REMEMBERED_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final LongSupplier clock;
    private final Map<Integer, Long> refusedNanos = new ConcurrentHashMap<>();

    FullNodes(LongSupplier clock) {
        this.clock = clock;
    }

    void add(int node) {
        refusedNanos.put(node, clock.getAsLong());
    }

    boolean contains(int node) {
        if (refusedNanos.isEmpty()) {
            return false;
        }
        long nowNanos = clock.getAsLong();
        refusedNanos.values().removeIf(nanos -> nowNanos - nanos >= REMEMBERED_NANOS);
        return refusedNanos.containsKey(node);
    }

    /// Returns `nodes` with the full ones last, the one that has refused most recently at the very end.
    List<Integer> last(List<Integer> nodes) {
        if (refusedNanos.isEmpty()) {
            return nodes;
        }
        long nowNanos = clock.getAsLong();
        Map<Integer, Long> known = Map.copyOf(refusedNanos);
        ToLongFunction<Integer> age = node -> Math.min(REMEMBERED_NANOS, nowNanos - known.getOrDefault(node, nowNanos - REMEMBERED_NANOS));
        return nodes.stream().sorted(Comparator.comparingLong(age).reversed()).toList();
    }
}
