/// The node's state of the maps that only it writes, which are caches and maps with events.
package io.leasehold.structures.internal.node.cache;
