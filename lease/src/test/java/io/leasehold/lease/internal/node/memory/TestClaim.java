package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.LeaseMode;

/// A claim with a name.
final class TestClaim extends Claim {
    final Object owner;
    private final LeaseMode mode;

    TestClaim(Object owner, LeaseMode mode, long start, long end) {
        this.owner = owner;
        this.mode = mode;
        setRange(start, end - start);
    }

    @Override
    public LeaseMode mode() {
        return mode;
    }
}
