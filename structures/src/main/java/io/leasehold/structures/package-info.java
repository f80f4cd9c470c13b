/// Maps, caches, queues, counters and locks that processes share by name, in the memory of other machines.
///
/// Start with [io.leasehold.structures.Leasehold]: it connects to the nodes, and has a builder for each kind of structure. A builder's
/// `open` returns a thread-safe handle, such as a [io.leasehold.structures.RemoteHashMap], and creates the structure if it is missing.
/// A [io.leasehold.structures.Codec] turns keys and values into bytes, so each read returns a copy.
///
/// A structure outlives its handles, but is lost with its node unless it has replicas. Handles reconnect by themselves. Failures are
/// [io.leasehold.lease.LeaseException]s, which say whether the operation may have taken effect.
package io.leasehold.structures;
