/// The node's sessions and leases: it checks permissions, locks ranges, and grants and revokes leases in rounds.
package io.leasehold.lease.internal.node.grant;
