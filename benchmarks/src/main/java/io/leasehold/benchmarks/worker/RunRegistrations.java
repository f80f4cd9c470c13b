package io.leasehold.benchmarks.worker;

import io.leasehold.benchmarks.LeaseWork;
import io.leasehold.benchmarks.report.Measured;
import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.ProtectionDomain;
import io.leasehold.rdma.RdmaDevice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.EnumSet;
import java.util.Set;

/// Registers so many ranges as memory regions and deregisters them again, for some time, in the process itself: what a lease on a
/// region asks of a device, and nothing else.
public record RunRegistrations(int count, long nanos) implements Task<Measured> {
    private static final Set<AccessFlag> RIGHTS = EnumSet.of(AccessFlag.LOCAL_WRITE, AccessFlag.REMOTE_READ);

    /// A device of its own, and ranges as long as those that are leased.
    private static final class Registrar {
        private final ProtectionDomain domain = RdmaDevice.open(DeviceOptions.soft()).allocateProtectionDomain();
        private final MemorySegment[] ranges;
        private final MemoryRegion[] regions;

        Registrar(int count) {
            MemorySegment memory = Arena.ofAuto().allocate((long) count * LeaseWork.RANGE_BYTES, LeaseWork.RANGE_BYTES);
            ranges = memory.elements(MemoryLayout.sequenceLayout(LeaseWork.RANGE_BYTES,
                    ValueLayout.JAVA_BYTE)).toArray(MemorySegment[]::new);
            regions = new MemoryRegion[count];
        }

        void run() {
            for (int i = 0; i < regions.length; i++) {
                regions[i] = domain.register(ranges[i], RIGHTS);
            }
            for (MemoryRegion region : regions) {
                region.close();
            }
        }
    }

    @Override
    public Measured perform(Workbench workbench) throws Exception {
        Registrar registrar = workbench.keep("registrar of " + count, () -> new Registrar(count));
        return Measured.repeat(registrar::run, count, nanos);
    }
}
