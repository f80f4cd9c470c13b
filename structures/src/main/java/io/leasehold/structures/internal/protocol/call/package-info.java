/// The frame of structure calls, and the calls of a queue.
package io.leasehold.structures.internal.protocol.call;
