package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Tag;

/// P1 to P14 over TCP, with four server threads.
@Tag("long")
@PropertyDefaults(tries = 100)
final class TcpThreadsLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.TCP;
    }

    @Override
    public Setting setting() {
        return Setting.on(fabric()).withFourThreads();
    }
}
