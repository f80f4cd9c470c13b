package io.leasehold.lease.internal.node.memory;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// The root and the chunks that a heap has at one time, for lookups that allocate nothing. Thread-safe, since each hint is checked.
final class ChunkTable {
    private static final int HINT_SHIFT = 20;
    private static final int HINTS = 1024;

    private final Allocation[] spaces;
    /// Their offsets, and behind those one that no range has.
    private final long[] starts;
    /// For each mebibyte, the index from which to look for its spaces. Small ones share a mebibyte, and must not replace each other's hint.
    private final int[] hints = new int[HINTS];

    ChunkTable(List<Allocation> spaces) {
        this.spaces = spaces.toArray(Allocation[]::new);
        Arrays.sort(this.spaces, Comparator.comparingLong(Allocation::offset));
        starts = LongStream.concat(Arrays.stream(this.spaces).mapToLong(Allocation::offset), LongStream.of(Long.MAX_VALUE)).toArray();
    }

    /// The root or chunk that holds all of the range.
    @Nullable Allocation find(long offset, long lengthBytes) {
        if (offset < starts[0] || offset == Long.MAX_VALUE) {
            return null;
        }
        int place = (int) (offset >>> HINT_SHIFT) & (HINTS - 1);
        long mebibyte = offset >>> HINT_SHIFT << HINT_SHIFT;
        int at = hints[place];
        if (starts[at] > offset || starts[at + 1] <= mebibyte) {
            int found = Arrays.binarySearch(starts, mebibyte);
            at = found >= 0 ? found : Math.max(0, -found - 2);
            hints[place] = at;
        }
        while (starts[at + 1] <= offset) {
            at++;
        }
        return spaces[at].covers(offset, lengthBytes) ? spaces[at] : null;
    }
}
