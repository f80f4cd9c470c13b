/// The operations of a map: lookups, updates, batches, scans and the removal of expired entries.
package io.leasehold.structures.internal.map;
