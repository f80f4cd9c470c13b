package io.leasehold.structures.internal.format.queue;

import io.leasehold.structures.internal.memory.Memory;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.nio.ByteOrder;

/// Where the words of a segment are, and how one points to a segment.
///
/// A segment, in lines of 64 bytes:
/// ```
///   0  next | serial         pointer to the next segment, 0 if this is the last
///  64  slot[0] | slot[1] | ... | slot[slots - 1]     16 bytes each, see QueueSlot
/// ```
/// A segment pointer:
/// ```
///  63          42 41                                 0
/// +--------------+------------------------------------+
/// |    serial    |               block                |
/// +--------------+------------------------------------+
/// ```
/// `block` is the segment's address in units of 64 bytes. The blocks of its elements are on its node, so a slot need not say on
/// which. `serial` counts the segments of the queue, modulo 2^22; it tells which of two segments is older, as long as fewer than
/// 2^21 lie between them, and is checked against the segment's own. A late CAS on `first`, `head` or `tail` could only succeed
/// after 2^22 segments, if the one with the same serial had the same address.
///
/// @param slots the number of slots
public record SegmentLayout(int slots) {
    /// Most slots of a segment.
    public static final int SLOTS_MAX = 1 << 15;
    static final int NEXT_AT = 0;
    static final int SERIAL_AT = 8;
    static final int SLOTS_AT = 64;

    private static final long OFFSET_MASK = (1L << 38) - 1;
    private static final int SERIAL_SHIFT = 42;
    private static final int SERIAL_BITS = Long.SIZE - SERIAL_SHIFT;
    private static final long SERIAL_MASK = (1L << SERIAL_BITS) - 1;
    private static final long BLOCK_MASK = (1L << SERIAL_SHIFT) - 1;
    private static final ValueLayout.OfLong LONG = ValueLayout.JAVA_LONG_UNALIGNED.withOrder(ByteOrder.nativeOrder());

    public int bytes() {
        return (SLOTS_AT + slots * QueueSlot.BYTES + Memory.GRANULE - 1) / Memory.GRANULE * Memory.GRANULE;
    }

    /// The address of the block of a run in the segment at `pointer`.
    public static long addressOfBlock(long pointer, long run) {
        return address(pointer) & ~OFFSET_MASK | QueueSlot.block(run) << 6;
    }

    /// The number in its node of the block at `address`.
    public static long blockAt(long address) {
        return (address & OFFSET_MASK) >>> 6;
    }

    public static long pointer(long serial, long address) {
        return serial << SERIAL_SHIFT | address >>> 6;
    }

    public static long address(long pointer) {
        return (pointer & BLOCK_MASK) << 6;
    }

    /// The serial number in `pointer`, modulo 2^22.
    public static long serial(long pointer) {
        return pointer >>> SERIAL_SHIFT;
    }

    /// How many segments `later` is behind `earlier`; negative if it is before.
    public static int distance(long earlier, long later) {
        int unsigned = (int) (serial(later) - serial(earlier));
        return unsigned << Integer.SIZE - SERIAL_BITS >> Integer.SIZE - SERIAL_BITS;
    }

    /// How many elements lie from the first position to the second, each given by its segment and slot there.
    public long between(long fromSegment, int from, long toSegment, int to) {
        return (long) distance(fromSegment, toSegment) * slots + to - from;
    }

    /// The number of a slot among all of the queue, which wraps around with the serial.
    public long number(long segment, int position) {
        return serial(segment) * slots + position;
    }

    /// Whether consumers that are at `position` have passed half of a segment.
    public boolean isHalfTaken(int position) {
        return position >= slots / 2;
    }

    public long next(long pointer) {
        return address(pointer) + NEXT_AT;
    }

    /// The address of the segment's own serial number.
    public long serialAddress(long pointer) {
        return address(pointer) + SERIAL_AT;
    }

    /// The address of the word `run` of a slot.
    public long run(long pointer, int position) {
        if (position < 0 || position >= slots) {
            throw new IndexOutOfBoundsException("slot " + position + " of a segment with " + slots);
        }
        return address(pointer) + SLOTS_AT + (long) position * QueueSlot.BYTES;
    }

    /// The address of the word `hold` of a slot.
    public long hold(long pointer, int position) {
        return run(pointer, position) + QueueSlot.HOLD_AT;
    }

    /// The image of a segment whose first slots hold `run`, or nothing if that is 0.
    public MemorySegment image(long serial, long run) {
        MemorySegment image = MemorySegment.ofArray(new long[bytes() / Long.BYTES]);
        image.set(LONG, SERIAL_AT, serial & SERIAL_MASK);
        image.set(LONG, SLOTS_AT, run);
        return image;
    }

    /// The first words of what a READ brought.
    static long[] words(MemorySegment data, int count) {
        long[] words = new long[count];
        MemorySegment.copy(data, LONG, 0, words, 0, count);
        return words;
    }

    /// The word at `index` of what a READ brought.
    public static long word(MemorySegment data, int index) {
        return data.get(LONG, (long) index * Long.BYTES);
    }
}
