/// The stored format of a queue: its root, segments, slots and element blocks.
package io.leasehold.structures.internal.format.queue;
