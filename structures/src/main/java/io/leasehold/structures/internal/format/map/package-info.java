/// The stored format of a map: its root, subtables, slots and key-value blocks.
package io.leasehold.structures.internal.format.map;
