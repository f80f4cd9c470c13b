package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Tag;

/// P1 to P14 on the local link, on a device without windows: leases rest on regions.
@PropertyDefaults(tries = 500)
@Tag("long")
final class RegionLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.LOCAL;
    }

    @Override
    public Setting setting() {
        return Setting.on(fabric()).withNode(options -> options.withDevice(options.device().withMaxWindows(0)));
    }
}
