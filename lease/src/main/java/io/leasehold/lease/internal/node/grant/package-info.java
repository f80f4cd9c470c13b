/// The node's sessions and leases: it checks permissions, locks ranges, and grants and revokes leases in rounds.
///
/// A lease is one reused object that is its own node in the indexes. Arrays would save little, since its window takes as much again.
package io.leasehold.lease.internal.node.grant;
