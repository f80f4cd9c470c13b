package io.leasehold.lease;

import io.leasehold.lease.internal.node.memory.PoolSize;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;

/// What [Session#allocateLeased(LeasedAllocation)] asks for: session memory, and a lease on all of it. Immutable.
public final class LeasedAllocation {
    private final Placement placement;
    private final String hint;
    /// Its address is a placeholder.
    private final LeaseRequest lease;

    private LeasedAllocation(Placement placement, String hint, LeaseRequest lease) {
        this.placement = placement;
        this.hint = hint;
        this.lease = lease;
    }

    /// General memory on any node, under an exclusive lease with all rights that can be extended to 60 s.
    public static LeasedAllocation of(long bytes, Duration term) {
        return of(bytes, Set.of(AccessRight.values()), LeaseMode.EXCLUSIVE, term);
    }

    /// Requests general memory on any node, under a lease with the given rights and mode.
    public static LeasedAllocation of(long bytes, Set<AccessRight> rights, LeaseMode mode, Duration term) {
        return new LeasedAllocation(Placement.anywhere(), "",
                LeaseRequest.of(new RemoteAddress(0, 0), bytes, rights, mode, term).withPatience(Duration.ZERO));
    }

    /// Returns a copy that allocates on the node that `where` chooses.
    public LeasedAllocation withPlacement(Placement where) {
        return new LeasedAllocation(Objects.requireNonNull(where, "where"), hint, lease);
    }

    /// Returns a copy that allocates from a pool; see [Session#allocate(long, Placement, String)].
    public LeasedAllocation withHint(String pool) {
        return new LeasedAllocation(placement, PoolSize.checkHint(pool), lease);
    }

    /// See [LeaseRequest#withMaxLife].
    public LeasedAllocation withMaxLife(Duration time) {
        return new LeasedAllocation(placement, hint, lease.withMaxLife(time));
    }

    /// See [LeaseRequest#autoExtended].
    public LeasedAllocation autoExtended() {
        return new LeasedAllocation(placement, hint, lease.autoExtended());
    }

    Placement placement() {
        return placement;
    }

    /// Empty for general memory.
    String hint() {
        return hint;
    }

    LeaseRequest leaseAt(RemoteAddress address) {
        return new LeaseRequest(address, lease.lengthBytes(), lease.rights(), lease.mode(), lease.term(), lease.maxLife(), lease.patience(),
                lease.autoExtend());
    }
}
