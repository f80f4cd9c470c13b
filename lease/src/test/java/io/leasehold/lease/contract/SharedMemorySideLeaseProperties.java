package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Tag;

/// P1 to P14 with bare clients on side queue pairs, over shared memory, with four server threads.
@Tag("long")
@PropertyDefaults(tries = 50)
final class SharedMemorySideLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.SHARED_MEMORY;
    }

    @Override
    public Setting setting() {
        return Setting.on(fabric()).withSides().withFourThreads();
    }
}
