package io.leasehold.structures.internal.format.queue;

import io.leasehold.structures.internal.memory.Memory;

/// The two words of a slot, the place of one element in a segment.
///
/// ```
///          63 60 59 54 53     47 46        32 31                           0
///         +----------+----------+------------+------------------------------+
/// run     | 0  | high|  count   |  length64  |            block             |
///         +----------+----------+------------+------------------------------+
///          63  61 60        54 53                                          0
///         +------+------------+---------------------------------------------+
/// hold    |state |   count    |                     tag                     |
///         +------+------------+---------------------------------------------+
/// ```
/// Producers change `run`, once: from 0 to the word of a *run*, `count` elements that were put together, in this slot and those
/// after it, whose `run` stays 0. `block` is the offset of their block in the node of the segment in units of 64 bytes, `length64`
/// its length in the same units. `high` holds the upper bits of that length, and is 0 in format 4.
///
/// Consumers change `hold`:
/// ```
/// FREE     --take-->    TAKEN      this element and those after it, `count` in all
/// FREE, MARKED --mark--> MARKED    by who removes it, or one after it, from the middle: see Removal and ReturnedElements
/// MARKED   --take, remove--> TAKEN 1, this element alone
/// FREE     --claim-->   CLAIMED    acknowledged delivery only, as all that follows: there is no MARKED
/// CLAIMED  --renew, claim--> CLAIMED    by its holder; by another, when the holder is silent
/// CLAIMED  --release--> RELEASED  --claim--> CLAIMED
/// FREE, CLAIMED, RELEASED --remove, acknowledge--> TAKEN    1
/// ```
/// `tag` is a number that nobody else uses: whoever lost the answer to its CAS reads the slot and knows whether it won, and a word
/// that was seen unchanged did not change in between.
///
/// A *stamp* is a mark with a `count` of 0, whose tag begins with the 16 bits of a rank; see [StampedSegments].
public final class QueueSlot {
    /// The length of a slot.
    public static final int BYTES = 2 * Long.BYTES;
    /// Where `hold` is.
    static final int HOLD_AT = Long.BYTES;
    /// Most elements that are put together, or taken together.
    public static final int RUN_MAX = 64;

    public static final int FREE = 0;
    public static final int MARKED = 1;
    public static final int CLAIMED = 2;
    public static final int RELEASED = 3;
    public static final int TAKEN = 4;

    static final int LENGTH_SHIFT = 32;
    static final int LENGTH_BITS = 15;
    static final int HIGH_LENGTH_SHIFT = 54;
    static final int HIGH_LENGTH_BITS = 6;
    static final int RUN_COUNT_SHIFT = 47;
    static final int COUNT_BITS = 7;
    static final int STATE_SHIFT = 61;
    static final int HOLD_COUNT_SHIFT = 54;
    public static final long TAG_MASK = (1L << HOLD_COUNT_SHIFT) - 1;

    private static final int RANK_SHIFT = HOLD_COUNT_SHIFT - Character.SIZE;
    /// A block is heavy if it has more than that for each of its elements.
    private static final int LIGHT_BYTES = 1024;
    private static final long LENGTH_MASK = (1L << LENGTH_BITS) - 1;
    private static final long HIGH_LENGTH_MASK = (1L << HIGH_LENGTH_BITS) - 1;
    private static final long COUNT_MASK = (1L << COUNT_BITS) - 1;
    private static final long BLOCK_MASK = 0xFFFF_FFFFL;

    private QueueSlot() {
    }

    /// The word of a run.
    ///
    /// @param block the block's number in its node
    /// @param lengthBytes its length, a multiple of 64
    public static long run(long block, int lengthBytes, int count) {
        int length64 = lengthBytes / Memory.GRANULE;
        if (block <= 0 || block > BLOCK_MASK || lengthBytes % Memory.GRANULE != 0 || length64 < 1
                || length64 >>> LENGTH_BITS > HIGH_LENGTH_MASK || count < 1 || count > RUN_MAX) {
            throw new IllegalArgumentException("block " + block + " of " + lengthBytes + " bytes with " + count
                    + " elements does not fit a slot");
        }
        return (long) (length64 >>> LENGTH_BITS) << HIGH_LENGTH_SHIFT | (long) count << RUN_COUNT_SHIFT
                | (length64 & LENGTH_MASK) << LENGTH_SHIFT | block;
    }

    public static long block(long run) {
        return run & BLOCK_MASK;
    }

    public static int lengthBytes(long run) {
        return (int) ((run >>> HIGH_LENGTH_SHIFT & HIGH_LENGTH_MASK) << LENGTH_BITS | run >>> LENGTH_SHIFT & LENGTH_MASK) * Memory.GRANULE;
    }

    /// How many elements a run has; 0 if the word is that of no run.
    public static int runCount(long run) {
        return (int) (run >>> RUN_COUNT_SHIFT & COUNT_MASK);
    }

    /// Whether the block is given back as soon as one consumer has taken all its elements at once, by that consumer. All others are
    /// given back with their segment.
    public static boolean isHeavy(long run) {
        return lengthBytes(run) > LIGHT_BYTES * runCount(run);
    }

    /// A word of `hold` other than FREE.
    ///
    /// @param count 1, or how many were taken together
    public static long hold(int state, int count, long tag) {
        return (long) state << STATE_SHIFT | (long) count << HOLD_COUNT_SHIFT | tag & TAG_MASK;
    }

    /// The mark of an element that was given back, and that no [ReturnedRange] of the root names.
    public static long stamp(int rank, long tag) {
        return hold(MARKED, 0, (long) rank << RANK_SHIFT | tag & (1L << RANK_SHIFT) - 1);
    }

    /// A new mark in place of `hold`, which keeps a stamp.
    public static long markOver(long hold, long tag) {
        return isStamped(hold) ? stamp(rank(hold), tag) : hold(MARKED, 1, tag);
    }

    public static boolean isStamped(long hold) {
        return isMarked(hold) && holdCount(hold) == 0;
    }

    /// The rank in a stamp.
    public static int rank(long hold) {
        return (char) (hold >>> RANK_SHIFT);
    }

    public static int state(long hold) {
        return (int) (hold >>> STATE_SHIFT);
    }

    public static int holdCount(long hold) {
        return (int) (hold >>> HOLD_COUNT_SHIFT & COUNT_MASK);
    }

    public static boolean isMarked(long hold) {
        return state(hold) == MARKED;
    }

    /// Whether an element with this word waits for a consumer, unless it was taken with others before it.
    public static boolean isWaiting(long hold) {
        int state = state(hold);
        return state == FREE || state == MARKED || state == RELEASED;
    }

    /// Whether whoever takes elements in their order may take one with this word, unless it was taken with others before it.
    public static boolean isLeft(long hold) {
        return state(hold) <= MARKED;
    }
}
