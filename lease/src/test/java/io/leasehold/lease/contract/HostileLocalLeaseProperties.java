package io.leasehold.lease.contract;

import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Tag;

/// P1 to P14 on the local link at its worst, with clocks that run apart as far as they may.
@PropertyDefaults(tries = 100)
@Tag("long")
final class HostileLocalLeaseProperties implements LeaseContract {
    @Override
    public Fabric fabric() {
        return Fabric.HOSTILE_LOCAL;
    }
}
