package io.leasehold.structures.internal.provider;

import io.leasehold.lease.internal.resident.Resident;
import io.leasehold.lease.internal.resident.ResidentMemory;
import io.leasehold.lease.internal.resident.ResidentProvider;
import io.leasehold.structures.internal.handle.StructureCalls;
import io.leasehold.structures.internal.memory.Memory;
import java.util.concurrent.atomic.AtomicLong;

/// Serves [StructureCalls] at a node. Thread-safe.
public final class StructureProvider implements ResidentProvider {
    /// The bytes of all responses that lanes keep.
    private final AtomicLong keptBytes = new AtomicLong();
    /// No number is given twice, so a late request never meets the lanes of another handle.
    private final AtomicLong handles = new AtomicLong();

    /// For [java.util.ServiceLoader].
    public StructureProvider() {
    }

    @Override
    public String name() {
        return StructureCalls.PROVIDER;
    }

    @Override
    public long firstAddress(int node) {
        return (long) node << Memory.NODE_SHIFT;
    }

    @Override
    public Resident attach(ResidentMemory memory) {
        ServedStructure structure = new ServedStructure(memory);
        return () -> new ServedClient(structure, handles, keptBytes);
    }
}
