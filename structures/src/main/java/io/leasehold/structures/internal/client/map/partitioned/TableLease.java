package io.leasehold.structures.internal.client.map.partitioned;

import io.leasehold.lease.AccessDeniedException;
import io.leasehold.lease.Lease;
import io.leasehold.lease.LeaseExpiredException;
import java.lang.foreign.MemorySegment;

/// Holds a lease on a table's root for one step. The node ends that lease when another client destroys the map, and its device then
/// refuses the access. This class reports an expiry instead, which callers retry and do not mistake for a decision of the policy.
record TableLease(Lease lease) implements AutoCloseable {
    long lengthBytes() {
        return lease.lengthBytes();
    }

    void read(long offset, MemorySegment into) {
        try {
            lease.read(offset, into);
        } catch (AccessDeniedException e) {
            throw ended(e);
        }
    }

    void write(long offset, MemorySegment from) {
        try {
            lease.write(offset, from);
        } catch (AccessDeniedException e) {
            throw ended(e);
        }
    }

    long compareAndSwap(long offset, long expected, long next) {
        try {
            return lease.compareAndSwap(offset, expected, next);
        } catch (AccessDeniedException e) {
            throw ended(e);
        }
    }

    private static LeaseExpiredException ended(AccessDeniedException refusal) {
        return LeaseExpiredException.of("the node has ended a lease on a map's table; another client may have destroyed the map", refusal);
    }

    @Override
    public void close() {
        lease.close();
    }
}
