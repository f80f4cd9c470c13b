package io.leasehold.lease.internal.node.memory;

import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/// The root and the chunks that a heap has at one time, for lookups that allocate nothing. Thread-safe, since each hint is checked.
final class ChunkTable {
    private static final int PAGE_SHIFT_MIN = 12;
    /// The spaces fill about so many pages, so few of those share a hint.
    private static final int PAGES = 256;
    private static final int HINTS = 1024;

    private final Allocation[] spaces;
    /// Their offsets, and behind those one that no range has.
    private final long[] starts;
    /// The end of each space. A bounds check thus need not read the space's object, which would be another cache miss.
    private final long[] ends;
    private final int pageShift;
    /// For each page, the index from which to look for its spaces. Small ones share a page, and must not replace each other's hint.
    private final int[] hints = new int[HINTS];

    ChunkTable(List<Allocation> spaces) {
        this.spaces = spaces.toArray(Allocation[]::new);
        Arrays.sort(this.spaces, Comparator.comparingLong(Allocation::offset));
        starts = LongStream.concat(Arrays.stream(this.spaces).mapToLong(Allocation::offset), LongStream.of(Long.MAX_VALUE)).toArray();
        ends = Arrays.stream(this.spaces).mapToLong(space -> space.offset() + space.lengthBytes()).toArray();
        long bytes = spaces.stream().mapToLong(Allocation::lengthBytes).sum();
        pageShift = Math.max(PAGE_SHIFT_MIN, Long.SIZE - Long.numberOfLeadingZeros(bytes / PAGES));
    }

    /// The root or chunk that holds all of the range.
    @Nullable Allocation find(long offset, long lengthBytes) {
        int at = indexOf(offset, lengthBytes);
        return at < 0 ? null : spaces[at];
    }

    /// The place of that space, or -1.
    int indexOf(long offset, long lengthBytes) {
        if (offset < starts[0] || offset == Long.MAX_VALUE) {
            return -1;
        }
        int place = (int) (offset >>> pageShift) & (HINTS - 1);
        long page = offset >>> pageShift << pageShift;
        int at = hints[place];
        if (starts[at] > offset || starts[at + 1] <= page) {
            int found = Arrays.binarySearch(starts, page);
            at = found >= 0 ? found : Math.max(0, -found - 2);
            hints[place] = at;
        }
        while (starts[at + 1] <= offset) {
            at++;
        }
        return covers(at, offset, lengthBytes) ? at : -1;
    }

    private boolean covers(int at, long offset, long lengthBytes) {
        return lengthBytes <= ends[at] - offset;
    }
}
