package io.leasehold.lease.internal.node.grant;

import io.leasehold.lease.LeaseMode;

/// The rights and the time of a lease, checked and cut to what the node allows. Leases that are alike share them.
///
/// @param access bits of [io.leasehold.rdma.AccessFlag]
/// @param mode which other leases may overlap
/// @param unitNanos the unit of the lease word
/// @param units the units that the lease begins with
/// @param lifeNanos the time after which it cannot be extended any more
public record LeaseTerms(int access, LeaseMode mode, long unitNanos, int units, long lifeNanos) {
    /// The terms of an upgrade of a lease with these terms, which has the same unit and longest life.
    public LeaseTerms upgraded(int newAccess, LeaseMode newMode, long termNanos) {
        return new LeaseTerms(newAccess, newMode, unitNanos, 0, lifeNanos).longerBy(termNanos);
    }

    /// The same with a first deadline that is `nanos` later, as far as the longest life allows.
    LeaseTerms longerBy(long nanos) {
        long wanted = units + Math.ceilDiv(Math.min(nanos, lifeNanos), unitNanos);
        int allowed = (int) Math.min(wanted, Math.min(lifeNanos / unitNanos, Integer.MAX_VALUE));
        return new LeaseTerms(access, mode, unitNanos, allowed, lifeNanos);
    }

    /// For how long a lease lasts if its word holds `wordUnits`: what the client asks for, but never beyond its longest life.
    long nanosOf(int wordUnits) {
        long asked = Integer.toUnsignedLong(wordUnits);
        long nanos = asked * unitNanos;
        // The product of a scribbled number and the unit may overflow.
        return Math.multiplyHigh(asked, unitNanos) != 0 || nanos < 0 ? lifeNanos : Math.min(nanos, lifeNanos);
    }
}
