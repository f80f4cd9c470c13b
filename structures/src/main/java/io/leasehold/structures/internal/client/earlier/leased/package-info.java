/// The locks of volatile nodes up to 0.5.0, which are leases.
package io.leasehold.structures.internal.client.earlier.leased;
