package io.leasehold.structures.internal.client.arena;

import io.leasehold.lease.LeaseException;
import java.util.BitSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Serves the misses of the page cache, and reads ahead of those that run through memory in either direction. Not thread-safe.
///
/// A lone miss reads only what it needs. Each miss next to a reader's last window doubles that reader's window. At the full size the
/// following window is in flight while the current one is consumed.
final class ReadAhead {
    private static final int READERS = 4;
    /// A sequential reader keeps its place through this many misses elsewhere.
    private static final int SEQUENTIAL_BONUS = 64;

    private static final class Reader {
        @Nullable Window current;
        @Nullable Window ahead;
        int windowPages;
        long rank;

        void clear() {
            if (current != null) {
                current.close();
            }
            if (ahead != null) {
                ahead.close();
            }
            current = null;
            ahead = null;
        }
    }

    private final Reader[] readers = Stream.generate(Reader::new).limit(READERS).toArray(Reader[]::new);
    private final Regions<?> regions;
    private final BitSet stored;
    private long misses;
    private long pagesRead;

    ReadAhead(Regions<?> regions, BitSet stored) {
        this.regions = regions;
        this.stored = stored;
    }

    long pagesRead() {
        return pagesRead;
    }

    /// Returns a window that has `page`, and is valid until the next call.
    ///
    /// @param wanted how many pages the caller needs from there on
    Window fetch(int page, int wanted) {
        misses++;
        for (Reader reader : readers) {
            if (reader.ahead != null && reader.ahead.has(page)) {
                advance(reader, reader.ahead);
            }
            if (reader.current != null && reader.current.has(page)) {
                reader.rank = misses + (reader.windowPages > 1 ? SEQUENTIAL_BONUS : 0);
                return reader.current;
            }
        }
        Reader idlest = readers[0];
        for (Reader reader : readers) {
            Window last = reader.current;
            // The pages in between may have been resident.
            if (last != null && page >= last.firstPage - reader.windowPages && page < last.firstPage + last.count + reader.windowPages
                    && (page < last.firstPage || page >= last.firstPage + last.count)) {
                reader.rank = misses + SEQUENTIAL_BONUS;
                int pages = Math.max(wanted, 2 * reader.windowPages);
                int highest = page + wanted - 1;
                boolean descends = page < last.firstPage && wanted <= Pages.PER_TRANSFER && Pages.region(highest) == Pages.region(page);
                return descends ? read(reader, highest, pages, -1, true) : read(reader, page, pages, 1, true);
            }
            idlest = reader.rank < idlest.rank ? reader : idlest;
        }
        idlest.rank = misses;
        return read(idlest, page, wanted, 1, false);
    }

    /// Reads pages of one region without regard to the readers. The caller closes the window.
    Window fetchOnly(int firstPage, int count) {
        return window(firstPage, count, 1, false, false);
    }

    private Window read(Reader reader, int page, int pages, int direction, boolean isSequential) {
        reader.clear();
        reader.windowPages = Math.min(pages, Pages.PER_TRANSFER);
        boolean isScan = isSequential && reader.windowPages == Pages.PER_TRANSFER;
        Window window = window(page, reader.windowPages, direction, isScan, false);
        reader.current = window;
        if (isScan) {
            reader.ahead = prefetch(window);
        }
        return window;
    }

    private void advance(Reader reader, Window ahead) {
        reader.ahead = null;
        reader.clear();
        reader.current = ahead;
        reader.ahead = prefetch(ahead);
        ahead.await();
    }

    private @Nullable Window prefetch(Window last) {
        try {
            return stored.get(Math.max(0, last.next())) ? window(last.next(), Pages.PER_TRANSFER, last.direction, true, true) : null;
        } catch (LeaseException _) {
            // Nobody needs those pages yet.
            return null;
        }
    }

    private Window window(int page, int pages, int direction, boolean isScan, boolean isPosted) {
        int inRegion = page % Pages.PER_REGION;
        int count = Math.min(pages, direction > 0 ? Pages.PER_REGION - inRegion : inRegion + 1);
        int first = direction > 0 ? page : page - count + 1;
        Transfers.Reading reading = isPosted ? regions.post(first, count) : regions.read(first, count);
        pagesRead += count;
        return new Window(first, count, direction, isScan, reading, isPosted);
    }

    /// Forgets what was read of a page that is being written back.
    void invalidate(int page) {
        for (Reader reader : readers) {
            if (reader.current != null) {
                reader.current.invalidate(page);
            }
            if (reader.ahead != null) {
                reader.ahead.invalidate(page);
            }
        }
    }

    /// Waits for the READs in flight, and gives the buffers back.
    void clear() {
        for (Reader reader : readers) {
            reader.clear();
        }
    }
}
