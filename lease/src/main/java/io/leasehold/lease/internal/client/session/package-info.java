/// A session at one node with its leases, the life of such sessions, and those of a cluster.
package io.leasehold.lease.internal.client.session;
