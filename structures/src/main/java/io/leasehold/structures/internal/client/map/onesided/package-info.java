/// The operations of a map as one-sided verbs: lookups, updates, batches, scans and sweeps.
package io.leasehold.structures.internal.client.map.onesided;
