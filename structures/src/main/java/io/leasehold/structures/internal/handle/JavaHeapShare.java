package io.leasehold.structures.internal.handle;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

/// What one structure keeps on a node's Java heap. All of them together get a quarter of that heap. Not thread-safe.
public final class JavaHeapShare {
    private static final long BUDGET_BYTES = Runtime.getRuntime().maxMemory() / 4;
    /// The nodes of one JVM share its heap, and so these.
    private static final AtomicLong TOTAL_BYTES = new AtomicLong();
    private static final AtomicInteger HOLDERS = new AtomicInteger();

    private long bytes;
    private boolean isClosed;

    public long bytes() {
        return bytes;
    }

    /// Counts more bytes, or fewer.
    public void add(long change) {
        if (!isClosed) {
            if (bytes == 0 || bytes + change == 0) {
                HOLDERS.addAndGet(Long.signum(change));
            }
            bytes += change;
            TOTAL_BYTES.addAndGet(change);
        }
    }

    /// Whether the structure should shrink, or at least not grow. One below an equal part may overdraw the budget by half, since the others
    /// shrink only when they are written.
    public boolean isExceeded() {
        long totalBytes = TOTAL_BYTES.get();
        return totalBytes > BUDGET_BYTES && (bytes * HOLDERS.get() > BUDGET_BYTES || totalBytes > BUDGET_BYTES * 3 / 2);
    }

    public void close() {
        add(-bytes);
        isClosed = true;
    }
}
