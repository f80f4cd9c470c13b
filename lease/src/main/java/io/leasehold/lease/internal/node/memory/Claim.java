package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.LeaseMode;
import org.jspecify.annotations.Nullable;

/// A lease as its allocation knows it, from its request to its end. It gets its id when it is added to the [RangeClaims].
public abstract class Claim extends Interval {
    /// Only an upgrade has one, and a claim that has had to wait. Its [RangeLocks] guards it.
    RangeLocks.@Nullable Turn turn;

    public abstract LeaseMode mode();
}
