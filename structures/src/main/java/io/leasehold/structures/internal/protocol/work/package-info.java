/// The operations and results of a work queue.
package io.leasehold.structures.internal.protocol.work;
