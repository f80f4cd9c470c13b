/// The queue's resident engine, which follows the protocol of the one-sided clients.
package io.leasehold.structures.internal.node.queue;
