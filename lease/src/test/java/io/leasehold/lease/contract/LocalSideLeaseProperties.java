package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;

/// P1 to P14 with bare clients on side queue pairs, over the local link.
@PropertyDefaults(tries = 300)
final class LocalSideLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.LOCAL;
    }

    @Override
    public Setting setting() {
        return Setting.on(fabric()).withSides();
    }
}
