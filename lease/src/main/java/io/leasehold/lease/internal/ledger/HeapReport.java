package io.leasehold.lease.internal.ledger;

import java.util.List;
import java.util.Map;

/// What a node keeps on its Java heap.
///
/// @param roomBytes how much more it may store there; negative if it has more than it would take now
/// @param items the largest first
public record HeapReport(long heapBytes, long roomBytes, Map<String, Long> bytesByPurpose, List<Item> items) {
    public long usedBytes() {
        return bytesByPurpose.values().stream().mapToLong(Long::longValue).sum();
    }

    public HeapReport withItems(List<Item> some) {
        return new HeapReport(heapBytes, roomBytes, bytesByPurpose, some);
    }

    /// What a principal is charged with for one purpose.
    ///
    /// @param structure empty if it belongs to none
    public record Item(String purpose, String principal, String structure, long bytes) {
        Item withBytes(long other) {
            return new Item(purpose, principal, structure, other);
        }
    }
}
