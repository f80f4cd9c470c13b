package io.leasehold.lease.internal.node.memory;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/// The root and the chunks that a heap has at one time, for lookups that allocate nothing. Thread-safe, since each hint is checked.
final class ChunkTable {
    private static final int HINT_SHIFT = 20;
    private static final int HINTS = 1024;

    private final Allocation[] spaces;
    /// What the last search in each mebibyte has found.
    private final @Nullable Allocation[] hints = new Allocation[HINTS];

    ChunkTable(List<Allocation> spaces) {
        this.spaces = spaces.toArray(Allocation[]::new);
        Arrays.sort(this.spaces, Comparator.comparingLong(Allocation::offset));
    }

    /// The root or chunk that holds all of the range.
    @Nullable Allocation find(long offset, long lengthBytes) {
        int place = (int) (offset >>> HINT_SHIFT) & (HINTS - 1);
        Allocation space = hints[place];
        if (space == null || !space.covers(offset, lengthBytes)) {
            space = search(offset);
            if (space == null || !space.covers(offset, lengthBytes)) {
                return null;
            }
            hints[place] = space;
        }
        return space;
    }

    private @Nullable Allocation search(long offset) {
        int low = 0;
        int high = spaces.length;
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (spaces[middle].offset() <= offset) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return low == 0 ? null : spaces[low - 1];
    }
}
