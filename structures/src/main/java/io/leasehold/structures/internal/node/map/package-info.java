/// The map's resident engine: its operations on the node's own memory, by the protocol of the one-sided clients.
package io.leasehold.structures.internal.node.map;
