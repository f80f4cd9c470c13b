package io.leasehold.lease.contract;

import net.jqwik.api.Tag;

/// P1 to P14 on the local link.
@Tag("long")
final class LocalLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.LOCAL;
    }
}
