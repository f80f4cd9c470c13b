/// The node's RDMA resources: queue pairs, lease words, and the windows or regions that give a session access to a range.
package io.leasehold.lease.internal.node.fabric;
