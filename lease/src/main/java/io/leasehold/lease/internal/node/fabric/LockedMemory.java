package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.LeaseBacking;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.internal.signals.Limit;
import io.leasehold.lease.internal.signals.LimitUsage;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.internal.shared.ProcessLimits;
import io.leasehold.rdma.internal.stream.PinningDevice;
import java.util.Optional;

/// Divides the limit on locked memory. Sessions and leases come before registrations that only save time.
final class LockedMemory {
    /// Its control buffers and lease words, and those of a delegate or a connection for calls.
    private static final long SESSION_BYTES = 2 << 20;
    /// For completion queues, and for the sessions that a durable node has as a client.
    private static final long NODE_BYTES = 64 << 20;

    private LockedMemory() {
    }

    private static long limitOf(RdmaDevice device) {
        return device instanceof PinningDevice pinning ? pinning.lockableBytes() : Long.MAX_VALUE;
    }

    static Optional<LimitUsage> usage(RdmaDevice device, ProcessLimits process) {
        long limit = limitOf(device);
        return limit == Long.MAX_VALUE ? Optional.empty() : Optional.of(new LimitUsage(Limit.LOCKED_MEMORY, process.pinnedBytes(), limit));
    }

    /// How much a node may register a second time.
    static long spareBytes(RdmaDevice device, NodeOptions options, LeaseBacking backing) {
        long limit = limitOf(device);
        if (limit == Long.MAX_VALUE) {
            return limit;
        }
        // Shared leases overlap, so on regions they may need any amount. On windows, half stays for the rest of the process.
        return backing == LeaseBacking.REGION ? 0
                : Math.max(0, limit - options.memoryBytes() - NODE_BYTES - options.maxSessions() * SESSION_BYTES) / 2;
    }
}
