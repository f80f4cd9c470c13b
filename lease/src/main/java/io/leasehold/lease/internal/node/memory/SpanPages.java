package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.internal.node.memory.FreeRanges.Span;
import java.util.Arrays;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/// Ranges that do not overlap, by offset and by length. Not thread-safe.
///
/// Removing every other entry of a map leaves a range for each 128 bytes, so a range must take far less of the Java heap than that. Those
/// that begin in one *page* of the address space are words of one array.
final class SpanPages {
    private static final int PAGE_BITS = 16;
    private static final int LENGTH_BITS = Long.SIZE - 1 - PAGE_BITS;
    private static final long LENGTH_MASK = (1L << LENGTH_BITS) - 1;

    private final NavigableMap<Long, Page> pages = new TreeMap<>();
    /// Each length that a page has, once.
    private final NavigableSet<Size> sizes = new TreeSet<>();

    private record Size(long lengthBytes, long page) implements Comparable<Size> {
        @Override
        public int compareTo(Size other) {
            return lengthBytes == other.lengthBytes ? Long.compare(page, other.page) : Long.compare(lengthBytes, other.lengthBytes);
        }
    }

    private static final class Page {
        final long number;
        /// `offset:16 length:47`, in their order.
        long[] words = new long[2];
        int count;

        Page(long number) {
            this.number = number;
        }

        /// The index of the first range that begins at `offset` or behind it.
        int search(long offset) {
            return -1 - Arrays.binarySearch(words, 0, count, (offset - (number << PAGE_BITS)) << LENGTH_BITS);
        }

        /// The index of the first range of this length, or -1.
        int find(long lengthBytes) {
            for (int i = 0; i < count; i++) {
                if ((words[i] & LENGTH_MASK) == lengthBytes) {
                    return i;
                }
            }
            return -1;
        }

        Span span(int index) {
            return new Span((number << PAGE_BITS) + (words[index] >>> LENGTH_BITS), words[index] & LENGTH_MASK);
        }
    }

    long longest() {
        return sizes.isEmpty() ? 0 : sizes.last().lengthBytes;
    }

    long longestBelow(long lengthBytes) {
        Size size = sizes.lower(new Size(lengthBytes, Long.MIN_VALUE));
        return size == null ? 0 : size.lengthBytes;
    }

    /// The first of the shortest ranges that have `lengthBytes`.
    @Nullable Span fitting(long lengthBytes) {
        Size size = sizes.ceiling(new Size(lengthBytes, Long.MIN_VALUE));
        if (size == null) {
            return null;
        }
        Page page = Objects.requireNonNull(pages.get(size.page));
        return page.span(page.find(size.lengthBytes));
    }

    /// The last range that begins before `offset`.
    @Nullable Span before(long offset) {
        Page page = pages.get(offset >> PAGE_BITS);
        int index = page == null ? 0 : page.search(offset);
        if (page != null && index > 0) {
            return page.span(index - 1);
        }
        Map.Entry<Long, Page> earlier = pages.lowerEntry(offset >> PAGE_BITS);
        return earlier == null ? null : earlier.getValue().span(earlier.getValue().count - 1);
    }

    /// The first range that begins at `offset` or behind it.
    @Nullable Span from(long offset) {
        Page page = pages.get(offset >> PAGE_BITS);
        int index = page == null ? 0 : page.search(offset);
        if (page != null && index < page.count) {
            return page.span(index);
        }
        Map.Entry<Long, Page> later = pages.higherEntry(offset >> PAGE_BITS);
        return later == null ? null : later.getValue().span(0);
    }

    void add(Span span) {
        Page page = pages.computeIfAbsent(span.offset() >> PAGE_BITS, Page::new);
        int index = page.search(span.offset());
        if (page.count == page.words.length) {
            page.words = Arrays.copyOf(page.words, 2 * page.count);
        }
        System.arraycopy(page.words, index, page.words, index + 1, page.count++ - index);
        page.words[index] = (span.offset() - (page.number << PAGE_BITS)) << LENGTH_BITS | span.lengthBytes();
        sizes.add(new Size(span.lengthBytes(), page.number));
    }

    /// Removes a range that is here.
    void remove(Span span) {
        Page page = Objects.requireNonNull(pages.get(span.offset() >> PAGE_BITS));
        int index = page.search(span.offset());
        System.arraycopy(page.words, index + 1, page.words, index, --page.count - index);
        if (page.find(span.lengthBytes()) < 0) {
            sizes.remove(new Size(span.lengthBytes(), page.number));
        }
        if (page.count == 0) {
            pages.remove(page.number);
        } else if (page.count <= page.words.length / 4) {
            page.words = Arrays.copyOf(page.words, 2 * page.count);
        }
    }
}
