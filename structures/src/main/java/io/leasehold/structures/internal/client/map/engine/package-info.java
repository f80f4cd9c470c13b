/// The operations of one attachment to a map, one-sided or by calls: lookups, updates, batches, scans and expiry.
package io.leasehold.structures.internal.client.map.engine;
