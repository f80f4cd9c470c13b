/// The operations and results of sorted maps, priority queues and graphs.
package io.leasehold.structures.internal.protocol.sorted;
