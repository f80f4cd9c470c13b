/// Requests that wait at a node until a change completes them.
package io.leasehold.lease.internal.parking;
