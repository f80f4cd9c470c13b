package io.leasehold.lease.internal.node.memory;

import java.lang.foreign.MemorySegment;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;

/// A node's memory as NIO buffers, because a `MemorySegment` is slow until the optimising compiler has reached its caller. A buffer holds
/// less than 2 GiB, so one begins at each GiB, and an access may be almost that long. Offsets are multiples of 8, so bulk copies keep
/// words whole, as the JDK's `Unsafe.copyMemory` promises. Thread-safe.
final class MemoryViews {
    private static final int VIEW_SHIFT = 30;
    private static final int IN_VIEW = (1 << VIEW_SHIFT) - 1;
    private static final int VIEW_BYTES_MAX = (1 << VIEW_SHIFT) + (1 << (VIEW_SHIFT - 1));

    private final ByteBuffer[] bytes;
    private final LongBuffer[] words;
    private final long lastWord;

    MemoryViews(MemorySegment memory) {
        bytes = new ByteBuffer[(int) (memory.byteSize() >>> VIEW_SHIFT) + 1];
        words = new LongBuffer[bytes.length];
        lastWord = memory.byteSize() - Long.BYTES;
        for (int i = 0; i < bytes.length; i++) {
            long start = (long) i << VIEW_SHIFT;
            bytes[i] = memory.asSlice(start, Math.min(VIEW_BYTES_MAX, memory.byteSize() - start)).asByteBuffer();
            words[i] = bytes[i].order(ByteOrder.nativeOrder()).asLongBuffer();
        }
    }

    private static int view(long offset) {
        return (int) (offset >>> VIEW_SHIFT);
    }

    private static int wordIndex(long offset) {
        return ((int) offset & IN_VIEW) / Long.BYTES;
    }

    long word(long offset) {
        return words[view(offset)].get(wordIndex(offset));
    }

    /// Loads the word at each address, or the nearest one in the memory, and returns their sum. The loop is so short that the processor has
    /// many loads in flight.
    long touch(long[] addresses, int count, long firstAddress) {
        long sum = 0;
        for (int i = 0; i < count; i++) {
            sum += word(Math.max(0, Math.min(addresses[i] - firstAddress, lastWord)));
        }
        return sum;
    }

    void setWord(long offset, long word) {
        words[view(offset)].put(wordIndex(offset), word);
    }

    void read(long offset, long[] into, int at, int count) {
        words[view(offset)].get(wordIndex(offset), into, at, count);
    }

    void write(long offset, long[] from, int count) {
        words[view(offset)].put(wordIndex(offset), from, 0, count);
    }

    void read(long offset, byte[] into, int at, int length) {
        bytes[view(offset)].get((int) offset & IN_VIEW, into, at, length);
    }

    void write(long offset, byte[] from, int at, int length) {
        bytes[view(offset)].put((int) offset & IN_VIEW, from, at, length);
    }
}
