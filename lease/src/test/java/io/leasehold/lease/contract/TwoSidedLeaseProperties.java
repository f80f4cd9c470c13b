package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;

/// P1 to P14 with the accesses of bare clients sent as calls.
@PropertyDefaults(tries = 300)
final class TwoSidedLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.TWO_SIDED;
    }
}
