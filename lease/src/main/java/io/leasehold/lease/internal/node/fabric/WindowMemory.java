package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.RdmaDevice;
import java.lang.foreign.MemorySegment;
import java.util.EnumSet;
import org.jspecify.annotations.Nullable;

/// What the [WindowBacking]s of all server threads have in common: one protection domain, in which all memory is registered once without
/// remote rights, and its windows.
final class WindowMemory implements AutoCloseable {
    final DataDomain domain;
    final MemoryRegion data;
    final @Nullable MemoryRegion unprotected;
    final WindowPool windows;

    WindowMemory(RdmaDevice device, NodeOptions options, MemorySegment memory, int threads, int sideKeysMax) {
        ProtectionDomain bare = device.allocateProtectionDomain();
        domain = new DataDomain(bare);
        try {
            data = register(memory, AccessFlag.LOCAL_WRITE, AccessFlag.MW_BIND);
            try {
                unprotected = options.unprotected() ? register(memory, AccessFlag.LOCAL_WRITE, AccessFlag.REMOTE_READ,
                        AccessFlag.REMOTE_WRITE, AccessFlag.REMOTE_ATOMIC) : null;
            } catch (RuntimeException e) {
                deregister(data);
                throw e;
            }
        } catch (RuntimeException e) {
            domain.leave();
            throw e;
        }
        windows = new WindowPool(bare, options.maxLeases() + options.maxSessions() + sideKeysMax, threads);
    }

    MemoryRegion register(MemorySegment memory, AccessFlag first, AccessFlag... rest) {
        return domain.make(in -> in.register(memory, EnumSet.of(first, rest)));
    }

    void deregister(MemoryRegion region) {
        region.close();
        domain.gone();
    }

    @Override
    public void close() {
        windows.close();
        if (unprotected != null) {
            deregister(unprotected);
        }
        deregister(data);
        domain.leave();
    }
}
