package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.LeaseMode;
import io.leasehold.lease.internal.protocol.ControlMessage.Acquire;

/// What a lease will be, once it is granted: an [Acquire] that was checked and cut to what the node allows.
///
/// @param offset first byte, from the start of the node's memory
/// @param lengthBytes length
/// @param access bits of [io.leasehold.rdma.AccessFlag]
/// @param mode which other leases may overlap
/// @param unitNanos the unit of the lease word
/// @param units the units that the lease begins with
/// @param lifeNanos the time after which it cannot be extended any more
public record LeaseTerms(long offset, long lengthBytes, int access, LeaseMode mode, long unitNanos, int units, long lifeNanos) {
    public long end() {
        return offset + lengthBytes;
    }

    /// The terms of an upgrade of a lease with these terms, which has the same range, unit and longest life.
    public LeaseTerms upgraded(int newAccess, LeaseMode newMode, long termNanos) {
        return new LeaseTerms(offset, lengthBytes, newAccess, newMode, unitNanos, 0, lifeNanos).longerBy(termNanos);
    }

    /// The same with a first deadline that is `nanos` later, as far as the longest life allows.
    public LeaseTerms longerBy(long nanos) {
        long wanted = units + Math.ceilDiv(Math.min(nanos, lifeNanos), unitNanos);
        int allowed = (int) Math.min(wanted, Math.min(lifeNanos / unitNanos, Integer.MAX_VALUE));
        return new LeaseTerms(offset, lengthBytes, access, mode, unitNanos, allowed, lifeNanos);
    }

    /// The time of `acquire`, cut to `maxTermNanos`.
    public static LeaseTerms of(Acquire acquire, long offset, long lengthBytes, long maxTermNanos) {
        long life = Math.min(acquire.maxLifeNanos(), maxTermNanos);
        long unit = Math.min(acquire.unitNanos(), life);
        int units = (int) Math.min(acquire.units(), life / unit);
        return new LeaseTerms(offset, lengthBytes, acquire.access(), acquire.mode(), unit, units, life);
    }
}
