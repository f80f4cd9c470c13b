package io.leasehold.lease;

import com.google.common.base.Preconditions;

/// The most that one principal may hold at one node. A request beyond it fails with [CapacityException].
///
/// @param memoryBytes the memory of the principal's sessions, and of the named memory and the structures that it has created
/// @param sessions how many sessions the principal may have at once
/// @param leases how many leases the principal may hold or await at once, over all its sessions
public record Quota(long memoryBytes, int sessions, int leases) {
    /// Only the node's own limits apply.
    public static final Quota UNLIMITED = new Quota(Long.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE);

    /// Checks the ranges.
    public Quota {
        Preconditions.checkArgument(memoryBytes >= 0 && sessions >= 0 && leases >= 0, "a quota cannot be negative");
    }
}
