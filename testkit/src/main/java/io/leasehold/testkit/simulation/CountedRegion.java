package io.leasehold.testkit.simulation;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.MemoryRegion;
import java.lang.foreign.MemorySegment;
import java.util.Set;

/// A region of a [SimulatedDevice], which tells the device when it is deregistered.
final class CountedRegion implements MemoryRegion {
    private final MemoryRegion delegate;
    private final Runnable onClose;
    private boolean isClosed;

    CountedRegion(MemoryRegion delegate, Runnable onClose) {
        this.delegate = delegate;
        this.onClose = onClose;
    }

    /// The fabric accepts only its own regions.
    static MemoryRegion unwrap(MemoryRegion region) {
        return region instanceof CountedRegion counted ? counted.delegate : region;
    }

    @Override
    public MemorySegment memory() {
        return delegate.memory();
    }

    @Override
    public long address() {
        return delegate.address();
    }

    @Override
    public long lengthBytes() {
        return delegate.lengthBytes();
    }

    @Override
    public int localKey() {
        return delegate.localKey();
    }

    @Override
    public int remoteKey() {
        return delegate.remoteKey();
    }

    @Override
    public Set<AccessFlag> access() {
        return delegate.access();
    }

    @Override
    public void close() {
        delegate.close();
        if (!isClosed) {
            isClosed = true;
            onClose.run();
        }
    }
}
