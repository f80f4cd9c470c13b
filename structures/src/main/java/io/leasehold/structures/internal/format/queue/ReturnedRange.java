package io.leasehold.structures.internal.format.queue;

import java.lang.foreign.MemorySegment;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// A word of the root that names adjacent slots whose elements were given back, and go before all others.
///
/// ```
///  63        42 41       27 26     16 15          0
/// +------------+-----------+---------+-------------+
/// |   serial   |   from    |  count  |    rank     |
/// +------------+-----------+---------+-------------+
/// ```
/// A word is only a hint: 0 is vacant, and a range whose elements are gone means nothing. Of two ranges, the one with the lower `rank` goes
/// first. That is the number of the slot which its elements had before, modulo 2^16.
public record ReturnedRange(long word) {
    /// So many words lie at [QueueShape#RETURNED_AT], of which the last is a [StampedSegments].
    public static final int WORDS = 8;
    private static final int COUNT_MAX = 1024;
    private static final int SERIAL_SHIFT = 42;
    private static final int FROM_SHIFT = 27;
    private static final int COUNT_SHIFT = 16;

    public static ReturnedRange of(long segment, int from, int count, long rank) {
        return new ReturnedRange(
                SegmentLayout.serial(segment) << SERIAL_SHIFT | (long) from << FROM_SHIFT | (long) count << COUNT_SHIFT | (char) rank);
    }

    /// The words of an image that begins with them, vacant ones too.
    public static List<ReturnedRange> allIn(MemorySegment words) {
        return IntStream.range(0, WORDS).mapToObj(i -> new ReturnedRange(SegmentLayout.word(words, i))).toList();
    }

    /// Those that are not vacant, in the order in which consumers take them.
    public static List<ReturnedRange> inOrder(List<ReturnedRange> all) {
        List<ReturnedRange> used = all.stream().filter(range -> !range.isVacant()).toList();
        // Ranks and serials wrap around, so only their differences count.
        return used.stream().sorted(Comparator.<ReturnedRange>comparingInt(range -> (short) (range.rank() - used.getFirst().rank()))
                .thenComparingInt(range -> range.segmentsBehind(used.getFirst().word)).thenComparingInt(ReturnedRange::from)).toList();
    }

    public boolean isVacant() {
        return word == 0;
    }

    /// How many segments it is behind the one at `pointer`; negative if it is before.
    public int segmentsBehind(long pointer) {
        return SegmentLayout.distance(pointer, word);
    }

    public int from() {
        return (int) (word >>> FROM_SHIFT) & SegmentLayout.SLOTS_MAX - 1;
    }

    /// The slot behind it.
    public int to() {
        return from() + ((int) (word >>> COUNT_SHIFT) & 2 * COUNT_MAX - 1);
    }

    public boolean has(long segment, int position) {
        return segmentsBehind(segment) == 0 && position >= from() && position < to();
    }

    public int rank() {
        return (char) word;
    }

    /// Adds this range to the end of a list, as a part of the last one if it can be.
    public void appendTo(List<ReturnedRange> ranges) {
        ReturnedRange joined = ranges.isEmpty() ? null : ranges.getLast().joinedWith(this);
        if (joined != null) {
            ranges.removeLast();
        }
        ranges.add(joined != null ? joined : this);
    }

    /// This range with the slots of `next`; `null` unless those follow it, have its rank and fit.
    @Nullable ReturnedRange joinedWith(ReturnedRange next) {
        boolean fits = next.segmentsBehind(word) == 0 && next.from() == to() && next.rank() == rank() && next.to() - from() <= COUNT_MAX;
        return fits ? of(word, from(), next.to() - from(), rank()) : null;
    }
}
