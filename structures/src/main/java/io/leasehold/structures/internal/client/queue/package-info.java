/// The operations of a queue: enqueueing, dequeueing, scans, redelivery and segment rollover.
package io.leasehold.structures.internal.client.queue;
