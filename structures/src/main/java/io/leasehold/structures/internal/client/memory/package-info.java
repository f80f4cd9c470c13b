/// Remote memory on leases, for one node or a cluster: access, allocation and retirement of blocks, and exclusive ranges.
///
/// Even a sole writer cannot reuse its blocks at once, because the cached slot addresses of its own threads rely on the quarantine too.
package io.leasehold.structures.internal.client.memory;
