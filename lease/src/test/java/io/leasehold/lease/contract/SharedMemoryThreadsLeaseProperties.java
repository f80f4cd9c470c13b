package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;

/// P1 to P14 over shared memory, with four server threads.
@PropertyDefaults(tries = 100)
final class SharedMemoryThreadsLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.SHARED_MEMORY;
    }

    @Override
    public Setting setting() {
        return Setting.on(fabric()).withFourThreads();
    }
}
