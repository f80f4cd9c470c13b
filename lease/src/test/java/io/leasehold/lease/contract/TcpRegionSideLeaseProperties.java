package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Tag;

/// P1 to P14 with bare clients on side queue pairs, over TCP, with leases on regions.
@Tag("long")
@PropertyDefaults(tries = 50)
final class TcpRegionSideLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.TCP;
    }

    @Override
    public Setting setting() {
        return Setting.on(fabric()).withSides().withRegions();
    }
}
