/// Runs the machine of holds at a volatile node, beside the leases by which earlier clients take the same locks.
package io.leasehold.lease.internal.node.holds;
