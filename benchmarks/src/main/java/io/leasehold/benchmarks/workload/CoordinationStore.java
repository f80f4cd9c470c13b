package io.leasehold.benchmarks.workload;

/// How the instances of an application work together, each in the usual way of the client's library. Thread-safe.
public interface CoordinationStore extends AutoCloseable {
    /// The keys of the rate limiter.
    int KEYS = 1000;
    /// What each key may do in a second, which no run reaches.
    int RATE = 10_000;
    int PERMITS = 3;

    /// Takes a permit of a semaphore, and gives it back.
    void usePermit() throws InterruptedException;

    /// Becomes the leader, and steps down.
    void leadBriefly() throws InterruptedException;

    /// Asks the rate limiter for one permit.
    boolean admit(int key);

    /// Returns when the server has the message.
    void publish(String topic, byte[] message);

    /// Adds a subscriber with a client of its own, and returns when that gets all later messages.
    void subscribe(String topic, Runnable onMessage) throws InterruptedException;

    /// Writes the one entry of a map with events.
    void change(String map, byte[] value);

    /// Adds a listener with a client of its own, and returns when that hears of all later changes.
    void listen(String map, Runnable onChange) throws InterruptedException;

    /// Ends the subscribers and listeners.
    @Override
    void close();
}
