/// The node's allocator: free ranges, allocations, heaps, and the quarantine of retired memory.
package io.leasehold.lease.internal.node.memory;
