package io.leasehold.benchmarks.workload;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/// What applications do besides reading and writing, each in the usual way of the client's library. Thread-safe.
public interface IdiomStore {
    /// Waits for a lock, which the calling thread then holds.
    void lock(String name);

    boolean tryLock(String name);

    void unlock(String name);

    /// Adds a job to a work queue, receives it and acknowledges it. Returns what it has received.
    byte[] runJob(byte[] job) throws InterruptedException;

    /// Makes a map, writes one entry, and destroys the map.
    void useBriefly(String name, byte[] entry);

    /// Looks a map up by its name, and reads one key.
    byte @Nullable [] openAndGet(String name, byte[] key);

    /// Writes the entries to a map that stays open.
    void fill(String name, Map<byte[], byte[]> entries);

    /// Removes all entries of such a map.
    void clear(String name);
}
