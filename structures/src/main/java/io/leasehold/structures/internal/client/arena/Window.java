package io.leasehold.structures.internal.client.arena;

import io.leasehold.lease.LeaseException;
import java.lang.foreign.MemorySegment;

/// Holds up to [Pages#PER_TRANSFER] adjacent pages in the buffer of a READ, which may still be in flight. Not thread-safe.
final class Window implements AutoCloseable {
    final int firstPage;
    final int count;
    /// Where the reader is heading: 1 for higher pages, -1 for lower ones.
    final int direction;
    /// Whether the reader has come a long way in that direction.
    final boolean isScan;
    private final Transfers.Reading reading;
    private boolean isInFlight;
    /// One bit for each page that has not been written back since the READ was posted.
    private long current;

    Window(int firstPage, int count, int direction, boolean isScan, Transfers.Reading reading, boolean isInFlight) {
        this.firstPage = firstPage;
        this.count = count;
        this.direction = direction;
        this.isScan = isScan;
        this.reading = reading;
        this.isInFlight = isInFlight;
        current = -1L >>> (Long.SIZE - count);
    }

    boolean has(int page) {
        return page >= firstPage && page < firstPage + count && (current & (1L << (page - firstPage))) != 0;
    }

    void invalidate(int page) {
        if (has(page)) {
            current &= ~(1L << (page - firstPage));
        }
    }

    /// The first page beyond this window in its direction.
    int next() {
        return direction > 0 ? firstPage + count : firstPage - 1;
    }

    /// Waits for the READ. If that failed the window has no pages, and the READ that replaces it reports a lasting failure.
    void await() {
        if (isInFlight) {
            isInFlight = false;
            try {
                reading.await();
            } catch (LeaseException | IllegalStateException _) {
                current = 0;
            }
        }
    }

    MemorySegment data(long address, long lengthBytes) {
        return reading.data().asSlice(address - Pages.bytes(firstPage), lengthBytes);
    }

    @Override
    public void close() {
        await();
        reading.close();
    }
}
