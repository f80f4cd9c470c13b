package io.leasehold.lease.internal.protocol;

import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.RdmaError;
import io.leasehold.rdma.RdmaException;

/// Checks at the start of a node or session that its device can support leases.
public final class DeviceRequirements {
    private DeviceRequirements() {
    }

    /// Refuses a device without atomics, which would otherwise fail only at the first extension or expiry.
    ///
    /// @throws RdmaException with [RdmaError#UNSUPPORTED]
    public static void check(RdmaDevice device) {
        if (!device.hasAtomics()) {
            throw new RdmaException(RdmaError.UNSUPPORTED, "RDMA device " + device.attributes().name()
                    + " has no atomic operations, which leases need; use another device, or the provider 'soft'");
        }
    }
}
