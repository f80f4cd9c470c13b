/// The client's side of loading the missing entries of a cache.
package io.leasehold.structures.internal.client.map.load;
