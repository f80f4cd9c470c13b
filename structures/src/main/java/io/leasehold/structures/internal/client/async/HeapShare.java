package io.leasehold.structures.internal.client.async;

import java.util.concurrent.atomic.AtomicLong;

/// The part of the Java heap that the pending asynchronous operations of all handles may fill. Thread-safe.
public final class HeapShare {
    /// An operation keeps the caller's objects besides their encodings, and these are often several times as large.
    public static final HeapShare OF_PROCESS = new HeapShare(Runtime.getRuntime().maxMemory() / 8);

    private final long bytesMax;
    private final AtomicLong bytes = new AtomicLong();

    HeapShare(long bytesMax) {
        this.bytesMax = bytesMax;
    }

    long bytesMax() {
        return bytesMax;
    }

    boolean hasRoomFor(long more) {
        return bytes.get() + more <= bytesMax;
    }

    /// A negative number gives bytes back.
    void add(long more) {
        bytes.addAndGet(more);
    }
}
