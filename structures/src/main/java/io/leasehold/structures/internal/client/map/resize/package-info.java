/// Splits and merges of a map's subtables.
package io.leasehold.structures.internal.client.map.resize;
