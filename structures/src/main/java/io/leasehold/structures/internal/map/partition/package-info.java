/// Where the partitions of an unreplicated cluster's map are.
package io.leasehold.structures.internal.map.partition;
