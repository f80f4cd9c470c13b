/// The leases behind a lock.
package io.leasehold.structures.internal.client.lock;
