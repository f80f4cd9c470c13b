/// The partitions of an unreplicated cluster's map: where they are, and how they move.
package io.leasehold.structures.internal.client.map.partitioned;
