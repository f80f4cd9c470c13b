package io.leasehold.structures.internal.format.queue;

import java.util.List;

/// A word of the root that says where to look for the elements that were given back while no word was vacant for their [ReturnedRange].
/// Each of them has a [stamp][QueueSlot#stamp] in its slot.
///
/// ```
///  63        42 41       27 26     16 15          0
/// +------------+-----------+---------+-------------+
/// |   serial   |  version  |  span   |    rank     |
/// +------------+-----------+---------+-------------+
/// ```
/// They lie in the segment `serial` and the `span` segments behind it, or in any behind it if all bits of `span` are set. None has a lower
/// rank than `rank`. A giver changes `version` after it has stamped, so that a consumer which has missed that stamp cannot narrow the word.
/// The word is only a hint, and 0 is vacant.
public record StampedSegments(long word) {
    private static final int SERIAL_SHIFT = 42;
    private static final int VERSION_SHIFT = 27;
    private static final int SPAN_SHIFT = 16;
    private static final int VERSION_MAX = (1 << (SERIAL_SHIFT - VERSION_SHIFT)) - 1;
    private static final int SPAN_MAX = (1 << (VERSION_SHIFT - SPAN_SHIFT)) - 1;

    private static StampedSegments of(long first, long version, int span, int rank) {
        return new StampedSegments(SegmentLayout.serial(first) << SERIAL_SHIFT | version << VERSION_SHIFT
                | (long) Math.clamp(span, 0, SPAN_MAX) << SPAN_SHIFT | (char) rank);
    }

    public boolean isVacant() {
        return word == 0;
    }

    /// Whether the segment at `pointer` is one of these.
    public boolean has(long pointer) {
        int distance = SegmentLayout.distance(word, pointer);
        return !isVacant() && distance >= 0 && (distance <= span() || span() == SPAN_MAX);
    }

    public int rank() {
        return (char) word;
    }

    private long version() {
        return word >>> VERSION_SHIFT & VERSION_MAX;
    }

    private int span() {
        return (int) (word >>> SPAN_SHIFT) & SPAN_MAX;
    }

    /// These and the segment of a range that has just been stamped.
    ///
    /// @param tag gives a vacant word its first version
    public StampedSegments with(ReturnedRange range, long tag) {
        if (isVacant()) {
            return of(range.word(), Math.floorMod(tag, VERSION_MAX) + 1L, 0, range.rank());
        }
        int behind = range.segmentsBehind(word);
        return of(behind < 0 ? range.word() : word, version() % VERSION_MAX + 1, Math.max(span(), behind) - Math.min(0, behind),
                (short) (range.rank() - rank()) < 0 ? range.rank() : rank());
    }

    /// What is left of these after a search.
    ///
    /// @param found in the order of their slots: all stamped elements, or the first ones up to one of this word's rank
    public StampedSegments narrowedTo(List<ReturnedRange> found) {
        if (found.isEmpty()) {
            return new StampedSegments(0);
        }
        ReturnedRange first = found.getFirst();
        return of(first.word(), version(), span() == SPAN_MAX ? SPAN_MAX : span() - first.segmentsBehind(word),
                ReturnedRange.inOrder(found).getFirst().rank());
    }
}
