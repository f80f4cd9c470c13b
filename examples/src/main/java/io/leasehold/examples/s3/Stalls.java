package io.leasehold.examples.s3;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.time.Duration;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.function.LongSupplier;

/// Disconnects clients that stop sending or receiving. The JDK's server can limit only the time of a whole request, which would end large
/// transfers. Its sockets close when a thread that waits for them is interrupted. Thread-safe.
final class Stalls {
    private final ConcurrentMap<Thread, Long> waitingSinceNanos = new ConcurrentHashMap<>();
    private final Duration timeout;
    private final LongSupplier nanos;

    /// A step that may wait for the client.
    interface Transfer {
        void run() throws IOException;
    }

    Stalls(Duration timeout, LongSupplier nanos) {
        this.timeout = timeout;
        this.nanos = nanos;
    }

    /// The current thread begins to wait for its client.
    void begin() {
        waitingSinceNanos.put(Thread.currentThread(), nanos.getAsLong());
    }

    /// The current thread has stopped waiting. Returns whether it had stalled, and leaves no interrupt that could reach the store.
    boolean end() {
        waitingSinceNanos.remove(Thread.currentThread());
        return Thread.interrupted();
    }

    void watch(Transfer transfer) throws IOException {
        boolean hasStalled;
        begin();
        try {
            transfer.run();
        } finally {
            hasStalled = end();
        }
        if (hasStalled) {
            throw new InterruptedIOException("the client has stalled for " + timeout.toSeconds() + " s");
        }
    }

    InputStream watched(InputStream in) {
        return new InputStream() {
            private int result;

            @Override
            public int read() throws IOException {
                watch(() -> result = in.read());
                return result;
            }

            @Override
            public int read(byte[] into, int offset, int length) throws IOException {
                watch(() -> result = in.read(into, offset, length));
                return result;
            }
        };
    }

    /// Interrupts the threads that have waited too long.
    void disconnectStalled() {
        for (Thread waiting : waitingSinceNanos.keySet()) {
            waitingSinceNanos.computeIfPresent(waiting, (thread, since) -> {
                if (nanos.getAsLong() - since > timeout.toNanos()) {
                    thread.interrupt();
                }
                return since;
            });
        }
    }
}
