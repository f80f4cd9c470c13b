package io.leasehold.structures.internal.inventory;

import io.leasehold.structures.internal.arena.ArenaType;
import io.leasehold.structures.internal.bytes.MemoryType;
import io.leasehold.structures.internal.counter.CounterType;
import io.leasehold.structures.internal.lock.LockType;
import io.leasehold.structures.internal.map.CacheType;
import io.leasehold.structures.internal.map.MapType;
import io.leasehold.structures.internal.queue.QueueType;
import io.leasehold.structures.internal.sorted.ObjectKind;
import io.leasehold.structures.internal.type.StructureType;
import io.leasehold.structures.internal.work.WorkQueueType;
import java.util.List;

/// The only list of the kinds of structure.
public final class StructureTypes {
    public static final StructureType OBJECT = () -> "object";
    public static final StructureType SORTED_MAP = () -> "sorted-map";
    /// A structure is of the first kind that recognises it, so a cache comes before a map, and the two most general last.
    public static final List<StructureType> ALL = List.of(CacheType.TYPE, MapType.TYPE, QueueType.TYPE, CounterType.TYPE,
            LockType.TYPE, ArenaType.TYPE, WorkQueueType.TYPE, SORTED_MAP, ObjectKind.PRIORITY_QUEUE, ObjectKind.GRAPH, ObjectKind.ARENA,
            OBJECT, MemoryType.TYPE);

    private StructureTypes() {
    }
}
