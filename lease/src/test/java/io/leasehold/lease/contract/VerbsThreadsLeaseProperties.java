package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Tag;
import net.jqwik.api.lifecycle.AddLifecycleHook;

/// P1 to P14 on the RDMA device of this machine, with four server threads.
@Tag("rdma")
@AddLifecycleHook(VerbsLeaseProperties.WithoutDevice.class)
@PropertyDefaults(tries = 25)
final class VerbsThreadsLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.VERBS;
    }

    @Override
    public Setting setting() {
        return Setting.on(fabric()).withFourThreads();
    }
}
