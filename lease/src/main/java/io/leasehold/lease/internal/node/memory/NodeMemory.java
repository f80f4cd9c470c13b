package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.internal.node.memory.FreeRanges.Span;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/// A node's memory, cut into allocations of 64-byte multiples.
///
/// What is handed out is zero: freed memory waits until it was zeroed, which happens in small steps ([#scrub]) between other
/// work, so that neither a large allocation nor a large release holds the control thread up. Nobody holds a lease on memory that
/// is being zeroed. For one thread.
public final class NodeMemory {
    /// Every allocation and extent starts at a multiple of it and has a multiple of it.
    static final int GRANULE_BYTES = 64;

    private final MemorySegment memory;
    private final FreeRanges zeroed = new FreeRanges(_ -> false);
    private final ArrayDeque<Span> freed = new ArrayDeque<>();
    private final TreeMap<Long, Allocation> allocations = new TreeMap<>();
    private final Map<AccessPolicy.Kind, Long> bytesByKind = new EnumMap<>(AccessPolicy.Kind.class);
    private final Set<Allocation> offered = new LinkedHashSet<>();
    private final RandomGenerator chance;
    private long freedBytes;
    private long scrubbedBytes;

    /// @param memory all of it; zero
    /// @param chance unknown to clients
    public NodeMemory(MemorySegment memory, RandomGenerator chance) {
        this.memory = memory;
        this.chance = chance;
        zeroed.add(0, memory.byteSize());
    }

    public static long roundUp(long bytes) {
        return bytes + GRANULE_BYTES - 1 & -GRANULE_BYTES;
    }

    public long bytes() {
        return memory.byteSize();
    }

    /// Bytes that can be allocated.
    public long freeBytes() {
        return zeroed.bytes() + freedBytes;
    }

    /// Bytes that are allocated to memory of a kind.
    public long bytesOf(AccessPolicy.Kind kind) {
        return bytesByKind.getOrDefault(kind, 0L);
    }

    /// The longest allocation that would succeed now.
    public long longestFreeBytes() {
        return zeroed.longest();
    }

    /// Whether `lengthBytes` cannot be had now, but perhaps when all that is free was zeroed.
    public boolean mustWaitFor(long lengthBytes) {
        return freedBytes > 0 && lengthBytes <= freeBytes() && roundUp(lengthBytes) > zeroed.longest();
    }

    /// How many bytes were zeroed since the node was started.
    public long scrubbedBytes() {
        return scrubbedBytes;
    }

    /// What [#scrubbedBytes] will be when all that is free now was zeroed.
    public long scrubHorizon() {
        return scrubbedBytes + freedBytes;
    }

    /// Allocates zeroed memory.
    ///
    /// @return the allocation, or `null` if there is no zeroed range so long, or the account has no room for it
    public @Nullable Allocation allocate(long lengthBytes, Allocation.Use use, Account account) {
        if (lengthBytes > bytes() || roundUp(lengthBytes) > account.roomBytes()) {
            return null;
        }
        long reserved = roundUp(lengthBytes);
        long offset = zeroed.take(reserved);
        if (offset < 0) {
            return null;
        }
        Allocation allocation = new Allocation(offset, lengthBytes, use, account, chance);
        account.charge(allocation, 1);
        allocations.put(offset, allocation);
        bytesByKind.merge(use.target().kind(), reserved, Long::sum);
        return allocation;
    }

    /// Frees an allocation that no lease lives on.
    public void free(Allocation allocation) {
        if (!allocation.leases().isEmpty() || allocations.remove(allocation.offset()) != allocation) {
            throw new IllegalStateException("allocation at " + allocation.offset() + " has leases or was freed before");
        }
        long reserved = allocation.reservedBytes();
        bytesByKind.merge(allocation.use().target().kind(), -reserved, Long::sum);
        allocation.account().charge(allocation, -1);
        freed.add(new Span(allocation.offset(), reserved));
        freedBytes += reserved;
    }

    /// The allocation that holds the byte at `offset`, if there is one.
    public @Nullable Allocation at(long offset) {
        Map.Entry<Long, Allocation> entry = allocations.floorEntry(offset);
        return entry != null && entry.getValue().covers(offset, 1) ? entry.getValue() : null;
    }

    /// Notes a chunk that its heap does not need. It cannot be freed at once, because a request for a lease on it may be queued.
    void offer(Allocation chunk) {
        offered.add(chunk);
    }

    public boolean hasOffers() {
        return !offered.isEmpty();
    }

    /// Returns the chunks that heaps have offered since the last call.
    public List<Allocation> takeOffers() {
        List<Allocation> chunks = List.copyOf(offered);
        offered.clear();
        return chunks;
    }

    /// Reads the first word of an allocation on which no lease lives, so that no device can be changing it.
    public long firstWord(Allocation allocation) {
        return memory.get(ValueLayout.JAVA_LONG_UNALIGNED, allocation.offset());
    }

    /// Zeroes up to `bytesMax` freed bytes and makes them allocatable.
    ///
    /// @return whether there is more to do
    public boolean scrub(long bytesMax) {
        long left = bytesMax;
        while (left > 0 && !freed.isEmpty()) {
            Span span = freed.removeFirst();
            long now = Math.min(span.lengthBytes(), roundUp(Math.min(left, bytes())));
            memory.asSlice(span.offset(), now).fill((byte) 0);
            zeroed.add(span.offset(), now);
            freedBytes -= now;
            scrubbedBytes += now;
            left -= now;
            if (now < span.lengthBytes()) {
                freed.addFirst(new Span(span.offset() + now, span.lengthBytes() - now));
            }
        }
        return !freed.isEmpty();
    }
}
