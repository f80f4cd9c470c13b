package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Tag;

/// P1 to P14 over shared memory.
@PropertyDefaults(tries = 200)
@Tag("long")
final class SharedMemoryLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.SHARED_MEMORY;
    }
}
