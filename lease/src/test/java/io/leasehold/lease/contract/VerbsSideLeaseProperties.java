package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/// P1 to P14 with bare clients on side queue pairs, over the RDMA device of this machine.
@Tag("rdma")
@AddLifecycleHook(VerbsLeaseProperties.WithoutDevice.class)
@PropertyDefaults(tries = 25)
final class VerbsSideLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.VERBS;
    }

    @Override
    public Setting setting() {
        return Setting.on(fabric()).withSides();
    }
}
