package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Tag;

/// P1 to P14 over TCP.
@PropertyDefaults(tries = 300)
@Tag("long")
final class TcpLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.TCP;
    }
}
