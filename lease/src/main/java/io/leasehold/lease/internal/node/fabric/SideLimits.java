package io.leasehold.lease.internal.node.fabric;

import io.leasehold.lease.LeaseBacking;
import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.DeviceAttributes;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.internal.stream.SoftwareDevice;
import java.util.concurrent.Semaphore;

/// Counts the side queue pairs of all sessions, and the keys that leases have on them. They get only what sessions and leases leave of the
/// device. Thread-safe.
public final class SideLimits {
    /// On the software fabric each takes buffers, descriptors and perhaps a thread of the node's process.
    private static final int SOFTWARE_PAIRS_MAX = 64;
    private static final int PAIRS_MAX = 4096;
    private static final int PAIRS_PART = 8;
    private static final int KEYS_MAX = 1 << 14;

    public final Semaphore pairs;
    public final Semaphore keys;
    final int keysMax;

    SideLimits(RdmaDevice device, NodeOptions options, LeaseBacking backing) {
        DeviceAttributes attributes = device.attributes();
        long deviceKeys = backing == LeaseBacking.WINDOW ? attributes.maxWindows() : attributes.maxRegions() / 2;
        // On regions, each key locks the pages of its lease once more.
        boolean lacksMemory = backing == LeaseBacking.REGION && LockedMemory.spareBytes(device, options, backing) == 0;
        keysMax = lacksMemory ? 0 : Math.clamp(deviceKeys - options.maxLeases() - options.maxSessions(), 0, KEYS_MAX);
        keys = new Semaphore(keysMax);
        pairs = new Semaphore(keysMax == 0 ? 0
                : Math.min(device instanceof SoftwareDevice ? SOFTWARE_PAIRS_MAX : PAIRS_MAX, attributes.maxQueuePairs() / PAIRS_PART));
    }
}
