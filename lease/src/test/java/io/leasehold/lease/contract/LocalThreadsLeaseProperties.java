package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;

/// P1 to P14 on the local link, with four server threads.
@PropertyDefaults(tries = 300)
final class LocalThreadsLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.LOCAL;
    }

    @Override
    public Setting setting() {
        return Setting.on(fabric()).withFourThreads();
    }
}
