package io.leasehold.lease.internal.node.memory;

import java.util.Arrays;

/// A stack of ranges of whole granules, each in one word that sorts by offset. Not thread-safe.
final class RangeStack {
    /// That leaves 32 bits for the granule of a node of 256 GiB, and the sign stays clear.
    private static final int LENGTH_BITS = 30;
    private static final int GRANULE = NodeMemory.GRANULE_BYTES;

    private long[] ranges = new long[8];
    private int size;
    private long bytes;

    static long offset(long range) {
        return (range >>> LENGTH_BITS) * GRANULE;
    }

    static long lengthBytes(long range) {
        return (range & ((1L << LENGTH_BITS) - 1)) * GRANULE;
    }

    int size() {
        return size;
    }

    long bytes() {
        return bytes;
    }

    void push(long offset, long lengthBytes) {
        if (size == ranges.length) {
            ranges = Arrays.copyOf(ranges, 2 * size);
        }
        ranges[size++] = (offset / GRANULE) << LENGTH_BITS | lengthBytes / GRANULE;
        bytes += lengthBytes;
    }

    long peek() {
        return ranges[size - 1];
    }

    long pop() {
        bytes -= lengthBytes(peek());
        return ranges[--size];
    }

    void moveAllTo(RangeStack other) {
        while (size > 0) {
            long range = pop();
            other.push(offset(range), lengthBytes(range));
        }
    }

    long[] takeAll() {
        long[] all = Arrays.copyOf(ranges, size);
        size = 0;
        bytes = 0;
        return all;
    }
}
