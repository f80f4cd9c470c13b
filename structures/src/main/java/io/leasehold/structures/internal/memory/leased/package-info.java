/// Remote memory on leases, for one node or a cluster: access, allocation and retirement of blocks, and exclusive ranges.
package io.leasehold.structures.internal.memory.leased;
