/// The asynchronous operations of a queue: their order, their waiting, and their batches.
package io.leasehold.structures.internal.client.queue.async;
