/// The maps that only their node writes, which are caches and maps with events: the node's state, and the calls for it.
package io.leasehold.structures.internal.map.managed;
