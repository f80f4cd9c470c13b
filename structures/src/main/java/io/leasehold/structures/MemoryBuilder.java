package io.leasehold.structures;

import com.google.common.base.Preconditions;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.structures.internal.bytes.ReplicatedBytes;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/// Opens a [ReplicatedMemory] of a [Leasehold] client. Not thread-safe.
public final class MemoryBuilder {
    private final Leasehold client;
    private final String name;
    private final long lengthBytes;
    private Duration timeout = MapOptions.defaults().timeout();
    private Replication replication = Replication.UNSPECIFIED;

    MemoryBuilder(Leasehold client, String name, long lengthBytes) {
        Preconditions.checkArgument(lengthBytes >= 1, "the length %s is less than 1", lengthBytes);
        this.client = client;
        this.name = Objects.requireNonNull(name, "name");
        this.lengthBytes = lengthBytes;
    }

    /// Sets how long an operation may take, including its wait for a leader.
    public MemoryBuilder timeout(Duration limit) {
        timeout = MapOptions.defaults().withTimeout(limit).timeout();
        return this;
    }

    /// See [MapBuilder#replicas].
    public MemoryBuilder replicas(int count) {
        replication = replication.withReplicas(count);
        return this;
    }

    /// See [MapBuilder#replicasOn].
    public MemoryBuilder replicasOn(int... nodes) {
        replication = replication.on(nodes);
        return this;
    }

    /// See [MapBuilder#readsThroughLog].
    public MemoryBuilder readsThroughLog() {
        replication = replication.throughLog();
        return this;
    }

    /// Opens the memory, and creates it if there is none and replicas were asked for. The client closes the handle unless the caller does
    /// so first.
    ///
    /// @throws NoSuchNameException if there is none, and no replicas were asked for
    /// @throws IllegalArgumentException if it exists with another length or number of replicas, or there are too few durable nodes
    public ReplicatedMemory open() {
        Replication.Opened opened = replication
                .open(client.session(), name, () -> new Spec(Spec.Kind.MEMORY, name, List.of(), lengthBytes, 0), timeout, false)
                .orElseThrow(() -> NoSuchNameException.of("there is no replicated memory '" + name + "'; replicas(…) creates it", null));
        long found = opened.structure().spec().capacity();
        Preconditions.checkArgument(found == lengthBytes, "memory '%s' has %s bytes, not %s", name, found, lengthBytes);
        return client.own(new ReplicatedMemory(name,
                new ReplicatedBytes(opened.client(), opened.structure(), timeout, replication.isOneSided())));
    }
}
