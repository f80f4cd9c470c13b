package io.leasehold.benchmarks.workload;

import java.io.Serializable;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/// What an ordinary application asks of a server, with default options and blocking calls. Thread-safe.
public interface EverydayStore extends AutoCloseable {
    /// How a process reaches the server.
    interface Opener extends Serializable {
        /// Connects.
        ///
        /// @param sessions how many clients share the threads, where the server's library has such
        EverydayStore open(int sessions);
    }

    /// The view for the thread `number`.
    EverydayStore forThread(int number);

    byte @Nullable [] get(String key);

    void put(String key, byte[] value);

    void putAll(Map<String, byte[]> entries);

    /// Adds 1 to the counter `key`, and returns its new value.
    long increment(String key);

    /// Puts an element into the queue, and takes one out.
    byte[] putThenTake(byte[] element) throws InterruptedException;

    /// The round trips that all threads have begun so far, or 0 if the library does not tell.
    default long roundTrips() {
        return 0;
    }

    @Override
    void close();
}
