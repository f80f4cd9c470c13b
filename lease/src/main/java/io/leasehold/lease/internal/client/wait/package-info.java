/// Bounds and defers the operations of a session that has to connect first.
package io.leasehold.lease.internal.client.wait;
