package io.leasehold.simulation;

import io.leasehold.rdma.Rendezvous;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/// One process's connection to a simulated discovery registry, which counts requests and the bytes of their names and values.
final class CountedRegistry implements Rendezvous {
    /// Each request takes a round trip, so that nodes race for the index as they do at a memcached.
    private static final long ROUND_TRIP_NANOS = 100_000;

    private final Rendezvous registry;
    private long requests;
    private long bytes;

    /// @param registry shared by all processes, and not closed by this
    CountedRegistry(Rendezvous registry) {
        this.registry = registry;
    }

    long requests() {
        return requests;
    }

    long bytes() {
        return bytes;
    }

    private void request(long sentBytes) {
        requests++;
        bytes += sentBytes;
        LockSupport.parkNanos(ROUND_TRIP_NANOS);
    }

    @Override
    public void publish(String name, byte[] value) {
        request((long) name.length() + value.length);
        registry.publish(name, value);
    }

    @Override
    public byte @Nullable [] lookup(String name) {
        return lookupAll(List.of(name)).get(name);
    }

    @Override
    public Map<String, byte[]> lookupAll(List<String> names) {
        request(names.stream().mapToLong(String::length).sum());
        Map<String, byte[]> found = registry.lookupAll(names);
        bytes += found.values().stream().mapToLong(value -> value.length).sum();
        return found;
    }

    @Override
    public void withdraw(String name) {
        request(name.length());
        registry.withdraw(name);
    }

    @Override
    public byte[] await(String name, Duration timeout) {
        throw new UnsupportedOperationException("membership awaits no entry");
    }

    @Override
    public void barrier(String name, int parties, Duration timeout) {
        throw new UnsupportedOperationException("membership has no barrier");
    }

    @Override
    public void close() {
    }
}
