package io.leasehold.rdma.internal.soft;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.MemoryWindow;
import io.leasehold.rdma.MemoryWindowType;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.RdmaError;
import io.leasehold.rdma.RdmaException;
import io.leasehold.rdma.internal.Checks;
import java.lang.foreign.MemorySegment;
import java.util.Set;
import java.util.function.Supplier;

/// A protection domain: an identity, and a count of what belongs to it.
final class SoftProtectionDomain implements ProtectionDomain {
    private final SoftDevice device;
    private int children;
    private boolean closed;

    SoftProtectionDomain(SoftDevice device) {
        this.device = device;
    }

    SoftDevice device() {
        return device;
    }

    @Override
    public MemoryRegion register(MemorySegment memory, Set<AccessFlag> access) {
        int mask = Checks.registrationMask(memory, access);
        return adopting(() -> device.addRegion(this, memory, mask));
    }

    @Override
    public MemoryWindow allocateMemoryWindow(MemoryWindowType type) {
        return adopting(() -> device.addWindow(this, type));
    }

    @Override
    public QueuePair createQueuePair(QueuePairOptions options) {
        return adopting(() -> device.addQueuePair(this, options));
    }

    private <T> T adopting(Supplier<T> making) {
        adopt();
        try {
            return making.get();
        } catch (RuntimeException e) {
            disown();
            throw e;
        }
    }

    private synchronized void adopt() {
        if (closed) {
            throw new RdmaException(RdmaError.CLOSED, "the protection domain is closed");
        }
        children++;
    }

    /// A region, window or queue pair of this domain is no more.
    synchronized void disown() {
        children--;
    }

    @Override
    public void close() {
        synchronized (this) {
            if (!closed && children > 0) {
                throw new RdmaException(RdmaError.BUSY,
                        "the protection domain holds " + children + " regions, windows or queue pairs; close them first");
            }
            closed = true;
        }
        device.remove(this);
    }

    /// Ends with the device, though it may hold what somebody else is closing.
    void abandon() {
        synchronized (this) {
            closed = true;
        }
        device.remove(this);
    }
}
