package io.leasehold.structures.internal.client.map.onesided;

import io.leasehold.structures.internal.client.map.state.Directory;
import io.leasehold.structures.internal.client.map.state.MapContext;
import io.leasehold.structures.internal.format.map.HashBits;
import io.leasehold.structures.internal.format.map.HeaderWord;
import io.leasehold.structures.internal.format.map.SlotWord;
import io.leasehold.structures.internal.format.map.SubtableShape;
import io.leasehold.structures.internal.memory.Access;
import io.leasehold.structures.internal.memory.LittleEndian;
import io.leasehold.structures.internal.retry.RetryBudget;
import java.lang.foreign.MemorySegment;

/// Reads the subtable that has the keys of a suffix, wherever splits and merges have put them. For one thread.
public final class SubtableReader {
    private final MapContext<?, ?> context;
    private final long[] words;
    private long address;

    public SubtableReader(MapContext<?, ?> context) {
        this.context = context;
        words = new long[context.shape().words()];
    }

    /// Reads the subtable with keys whose hashes end in `suffix`, and, if it is deeper than that, go on with zeros.
    public void read(Access access, long suffix, RetryBudget budget) {
        Directory.Entry place = context.directory().read(access, suffix);
        while (true) {
            MemorySegment.copy(access.readNow(place.subtable(), context.shape().bytes()), LittleEndian.WORD, 0, words, 0, words.length);
            long moved = SubtableShape.movedHeader(words);
            if (moved != 0) {
                budget.retry("follow a moved subtable", null);
                long next = HeaderWord.next(moved, suffix, context.shape().bytes());
                place = new Directory.Entry(next, HeaderWord.nextDepth(moved), place.since());
            } else if (admits(suffix)) {
                address = place.subtable();
                return;
            } else {
                budget.retry("subtable 0x" + Long.toHexString(place.subtable()), null);
                place = context.directory().read(access, suffix);
            }
        }
    }

    private boolean admits(long suffix) {
        for (int i = 0; i < words.length; i += SubtableShape.BUCKET_WORDS) {
            if (!HeaderWord.isLive(words[i]) || !HeaderWord.admits(words[i], suffix)) {
                return false;
            }
        }
        return true;
    }

    /// The cursor is a suffix with its bits reversed: so a split divides what is ahead, and puts nothing behind.
    public static long suffix(long cursor) {
        return Long.reverse(cursor) >>> Long.SIZE - HashBits.DEPTH_MAX;
    }

    /// The cursor behind the subtable that was read last, at `cursor`; 0 after the last subtable.
    public long behind(long cursor) {
        return behind(cursor, depth());
    }

    /// The same for a subtable of `depth`.
    public static long behind(long cursor, int depth) {
        int below = HashBits.DEPTH_MAX - depth;
        return (cursor >>> below) + 1 << below & (1L << HashBits.DEPTH_MAX) - 1;
    }

    /// The words of the subtable that was read last; changed by the next reading.
    public long[] words() {
        return words;
    }

    public boolean isEntry(int position) {
        return !SubtableShape.isHeader(position) && SlotWord.isCommitted(words[position]);
    }

    public int depth() {
        return HeaderWord.depth(words[0]);
    }

    public long address() {
        return address;
    }

    /// The address of the word at `position`.
    public long address(int position) {
        return address + (long) position * Long.BYTES;
    }
}
