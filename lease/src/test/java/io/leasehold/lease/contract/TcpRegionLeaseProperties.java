package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Tag;

/// P1 to P14 over TCP, with leases that rest on regions.
@PropertyDefaults(tries = 100)
@Tag("long")
final class TcpRegionLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.TCP;
    }

    @Override
    public Setting setting() {
        return Setting.on(fabric()).withRegions();
    }
}
