/// The node's end of structure calls: a delegate for each client, and its services.
package io.leasehold.structures.internal.node.provider;
