package io.leasehold.lease.contract;

/// P1 to P14 on the local link.
final class LocalLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.LOCAL;
    }
}
