package io.leasehold.lease.internal.node;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.LeaseBacking;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeReport;
import io.leasehold.lease.internal.node.grant.NodeActivity;
import io.leasehold.lease.internal.node.memory.NodeMemory;
import java.util.function.LongSupplier;

/// Reports of a node. All heaps are looked at once in [NodeReport#AGE_MAX_NANOS] at most: to do so must not keep the control thread
/// from ending leases, however often clients ask. For the control thread.
final class NodeReports {
    private final NodeOptions options;
    private final long epoch;
    private final LeaseBacking backing;
    private final SessionTable sessions;
    private final Servers servers;
    private final MemoryDesk memory;
    private final LongSupplier clock;
    private final long startNanos;
    private long lookedNanos;
    private long quarantinedBytes;

    NodeReports(NodeOptions options, long epoch, LeaseBacking backing, SessionTable sessions, Servers servers, MemoryDesk memory) {
        this.options = options;
        this.epoch = epoch;
        this.backing = backing;
        this.sessions = sessions;
        this.servers = servers;
        this.memory = memory;
        clock = options.clock();
        startNanos = clock.getAsLong();
        lookedNanos = startNanos;
    }

    NodeReport report() {
        long now = clock.getAsLong();
        if (now - lookedNanos > NodeReport.AGE_MAX_NANOS) {
            lookedNanos = now;
            quarantinedBytes = memory.quarantinedBytes();
        }
        NodeMemory space = memory.memory();
        return new NodeReport(options.node(), epoch, now - startNanos, backing,
                new NodeReport.Memory(options.memoryBytes(), space.bytesOf(AccessPolicy.Kind.SESSION),
                        space.bytesOf(AccessPolicy.Kind.NAMED), space.bytesOf(AccessPolicy.Kind.HEAP), quarantinedBytes,
                        space.freeBytes()),
                new NodeReport.InUse(sessions.clientCount(), options.maxSessions(), servers.leases(), options.maxLeases(),
                        servers.keysInUse(), servers.lockedRanges()),
                NodeActivity.report(servers.partitions().map(partition -> partition.activity).toList()));
    }
}
