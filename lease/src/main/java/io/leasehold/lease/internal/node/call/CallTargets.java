package io.leasehold.lease.internal.node.call;

import com.google.common.collect.Range;
import io.leasehold.lease.internal.node.memory.Allocation;
import java.lang.foreign.MemorySegment;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/// The heaps and named memory that have been called, with the ranges that other threads may read. Only the control thread uses it.
public final class CallTargets {
    private final MemorySegment memory;
    private final Map<Long, Target> targets = new HashMap<>();

    private static final class Target {
        final TargetMemory memory;
        final List<Allocation> spaces;
        List<Allocation> published = List.of();

        Target(TargetMemory memory, List<Allocation> spaces) {
            this.memory = memory;
            this.spaces = spaces;
        }

        void publish() {
            if (!published.equals(spaces)) {
                published = List.copyOf(spaces);
                memory.publish(published.stream().map(CallTargets::wholeWords).toList());
            }
        }
    }

    /// Creates an empty table for a node with `memory`.
    public CallTargets(MemorySegment memory) {
        this.memory = memory;
    }

    private static Range<Long> wholeWords(Allocation space) {
        return Range.closedOpen(space.offset(), space.offset() + (space.lengthBytes() & -Long.BYTES));
    }

    /// A permit for an allocation on which the policy allows the call.
    ///
    /// @param spaces a live view of what the allocation consists of
    public CallPermit permit(String principal, List<Allocation> spaces) {
        Allocation.Use use = spaces.getFirst().use();
        Target target = targets.computeIfAbsent(use.allocation(), id -> new Target(new TargetMemory(id, memory), spaces));
        target.publish();
        return new CallPermit(principal, use.target(), target.memory);
    }

    /// Publishes the chunks that a heap has now. The node must do that before it tells a client of a new one.
    public void update(long allocation) {
        Target target = targets.get(allocation);
        if (target != null) {
            target.publish();
        }
    }

    /// Ends the access of calls to `space`, before the node reuses it. A chunk has left its heap; anything else ends its target.
    public void freed(Allocation space) {
        long allocation = space.use().allocation();
        if (space.use() instanceof Allocation.Use.HeapChunk) {
            update(allocation);
            return;
        }
        Target target = targets.remove(allocation);
        if (target != null) {
            target.memory.markGone();
        }
    }
}
