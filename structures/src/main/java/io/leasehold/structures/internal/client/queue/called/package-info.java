/// The operations of a queue as calls, which the node runs.
package io.leasehold.structures.internal.client.queue.called;
