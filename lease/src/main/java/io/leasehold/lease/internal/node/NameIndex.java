package io.leasehold.lease.internal.node;

import io.leasehold.lease.AccessPolicy.Target;
import io.leasehold.lease.NameEntry;
import io.leasehold.lease.internal.node.grant.NodeSession;
import io.leasehold.lease.internal.node.grant.Permissions;
import io.leasehold.lease.internal.node.memory.Allocation;
import io.leasehold.lease.internal.node.memory.NodeHeap;
import io.leasehold.lease.internal.protocol.ControlCodec;
import io.leasehold.lease.internal.protocol.ControlMessage.Names;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/// The node's heaps and named memory in the order of their ids, so that a client can list them page by page. Only the control thread uses
/// it.
final class NameIndex {
    /// One request asks the policy about no more names, since leases must end meanwhile.
    private static final int VISITS_MAX = 256;

    private final Permissions permissions;
    private final NavigableMap<Long, Allocation> byId = new TreeMap<>();

    NameIndex(Permissions permissions) {
        this.permissions = permissions;
    }

    /// @param space named memory, or the root of a heap
    void add(Allocation space) {
        byId.put(space.use().allocation(), space);
    }

    void remove(Allocation space) {
        byId.remove(space.use().allocation(), space);
    }

    /// The next names that the session may read.
    Names page(NodeSession session, long after) {
        List<NameEntry> entries = new ArrayList<>();
        long last = after;
        int visits = 0;
        for (Map.Entry<Long, Allocation> next : byId.tailMap(after, false).entrySet()) {
            if (entries.size() == ControlCodec.NAMES_MAX || ++visits > VISITS_MAX) {
                return new Names(entries, last);
            }
            last = next.getKey();
            Target target = next.getValue().use().target();
            if (permissions.mayOpen(session, target)) {
                entries.add(new NameEntry(target.kind(), target.name(), bytesOf(next.getValue())));
            }
        }
        return new Names(entries, 0);
    }

    private static long bytesOf(Allocation space) {
        return space.use() instanceof Allocation.Use.HeapRoot(NodeHeap heap)
                ? heap.spaces().stream().mapToLong(Allocation::lengthBytes).sum() : space.lengthBytes();
    }
}
