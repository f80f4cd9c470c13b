package io.leasehold.lease.internal.node.fabric;

import io.leasehold.rdma.CompletionQueue;
import io.leasehold.rdma.ProtectionDomain;

/// What one server thread has of the device.
///
/// @param thread its number, from 0
/// @param controlCompletions of its sessions' control queue pairs
/// @param chainCompletions of their data queue pairs
/// @param loopDomain where their lease words are registered for `swapper`
public record FabricPart(int thread, CompletionQueue controlCompletions, CompletionQueue chainCompletions, Backing backing, Swapper swapper,
        ProtectionDomain loopDomain) {
}
