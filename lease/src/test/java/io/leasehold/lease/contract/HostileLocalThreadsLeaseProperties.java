package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Tag;

/// P1 to P14 on the hostile local link, with four server threads.
@Tag("long")
@PropertyDefaults(tries = 50)
final class HostileLocalThreadsLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.HOSTILE_LOCAL;
    }

    @Override
    public Setting setting() {
        return Setting.on(fabric()).withFourThreads();
    }
}
