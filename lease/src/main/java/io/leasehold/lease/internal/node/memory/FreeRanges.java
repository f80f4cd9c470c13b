package io.leasehold.lease.internal.node.memory;

import io.leasehold.lease.internal.ledger.ReplicaReserve;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/// Free ranges of an address space: neighbours are joined, and the smallest that suffices is taken. O(log n). For one thread.
public final class FreeRanges {
    /// `[offset, offset + lengthBytes)`.
    public record Span(long offset, long lengthBytes) {
    }

    private final SpanPages spans = new SpanPages();
    private final LongPredicate isBorder;
    private long bytes;
    private long shortBytes;

    /// @param isBorder whether ranges on the two sides of an offset must not be joined
    FreeRanges(LongPredicate isBorder) {
        this.isBorder = isBorder;
    }

    /// All bytes of all ranges.
    long bytes() {
        return bytes;
    }

    /// The length of the longest range; 0 if there is none.
    long longest() {
        return spans.longest();
    }

    /// The length of the longest range that is shorter than `lengthBytes`; 0 if there is none.
    long longestBelow(long lengthBytes) {
        return spans.longestBelow(lengthBytes);
    }

    /// The bytes of the ranges that are too short to count for replicas.
    long shortBytes() {
        return shortBytes;
    }

    /// Where the range begins that ends at `offset`; `offset` if there is none.
    long startOfRangeEndingAt(long offset) {
        Span before = spans.before(offset);
        return before != null && before.offset + before.lengthBytes == offset ? before.offset : offset;
    }

    /// Adds a range that overlaps none that is here.
    void add(long offset, long lengthBytes) {
        long start = offset;
        long end = offset + lengthBytes;
        Span before = spans.before(offset);
        Span after = spans.from(offset);
        if (before != null && before.offset + before.lengthBytes > start
                || after != null && after.offset < end) {
            throw new IllegalStateException("range " + offset + " of " + lengthBytes + " bytes is free already");
        }
        if (before != null && before.offset + before.lengthBytes == start && !isBorder.test(start)) {
            start = before.offset;
            remove(before);
        }
        if (after != null && after.offset == end && !isBorder.test(end)) {
            end += after.lengthBytes;
            remove(after);
        }
        insert(new Span(start, end - start));
    }

    /// Takes `lengthBytes` from the start of the shortest range that has so many.
    ///
    /// @return where they start, or -1 if no range is so long
    long take(long lengthBytes) {
        @Nullable Span span = spans.fitting(lengthBytes);
        if (span == null) {
            return -1;
        }
        remove(span);
        if (span.lengthBytes > lengthBytes) {
            insert(new Span(span.offset + lengthBytes, span.lengthBytes - lengthBytes));
        }
        return span.offset;
    }

    /// As [#take], from a multiple of `alignment`, which is a power of two. It may overlook a range that would just do.
    long takeAligned(long lengthBytes, long alignment) {
        Span span = spans.fitting(lengthBytes);
        if (span != null && (-span.offset & (alignment - 1)) > span.lengthBytes - lengthBytes) {
            span = spans.fitting(lengthBytes + alignment - 1);
        }
        if (span == null) {
            return -1;
        }
        long skipped = -span.offset & (alignment - 1);
        remove(span);
        if (skipped > 0) {
            insert(new Span(span.offset, skipped));
        }
        if (span.lengthBytes > skipped + lengthBytes) {
            insert(new Span(span.offset + skipped + lengthBytes, span.lengthBytes - skipped - lengthBytes));
        }
        return span.offset + skipped;
    }

    /// Takes out the ranges that begin in `[start, end)`.
    List<Span> takeAll(long start, long end) {
        List<Span> taken = new ArrayList<>();
        for (Span span = spans.from(start); span != null && span.offset < end; span = spans.from(span.offset)) {
            taken.add(span);
            remove(span);
        }
        return taken;
    }

    private void insert(Span span) {
        spans.add(span);
        bytes += span.lengthBytes;
        shortBytes += span.lengthBytes < ReplicaReserve.RANGE_BYTES_MIN ? span.lengthBytes : 0;
    }

    private void remove(Span span) {
        spans.remove(span);
        bytes -= span.lengthBytes;
        shortBytes -= span.lengthBytes < ReplicaReserve.RANGE_BYTES_MIN ? span.lengthBytes : 0;
    }
}
