package io.leasehold.benchmarks.workload;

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
}
