/// Reads a map through a view of the node's memory, without verbs or calls.
package io.leasehold.structures.internal.client.map.mapped;
