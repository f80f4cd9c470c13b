package io.leasehold.structures;

import io.leasehold.lease.NoSuchNameException;
import io.leasehold.structures.internal.replicated.protocol.Spec;
import java.time.Duration;
import java.util.function.BiFunction;

/// Opens a [ReplicatedObject] or a [RemoteSortedMap] of a [Leasehold] client. Not thread-safe.
///
/// @param <H> the handle
public final class ObjectBuilder<H> {
    private final Leasehold client;
    private final Spec spec;
    private final BiFunction<Replication.Opened, Boolean, H> handle;
    private Replication replication = Replication.UNSPECIFIED;
    private Duration timeout = MapOptions.defaults().timeout();

    /// @param handle is also told whether queries may rely on clocks
    ObjectBuilder(Leasehold client, Spec spec, BiFunction<Replication.Opened, Boolean, H> handle) {
        this.client = client;
        this.spec = spec;
        this.handle = handle;
    }

    /// See [MapBuilder#replicas].
    public ObjectBuilder<H> replicas(int count) {
        replication = replication.withReplicas(count);
        return this;
    }

    /// See [MapBuilder#replicasOn].
    public ObjectBuilder<H> replicasOn(int... nodes) {
        replication = replication.on(nodes);
        return this;
    }

    /// Has queries rely on no node's clock. The leader then commits an entry before each, which makes it as slow as a change.
    public ObjectBuilder<H> readsThroughLog() {
        replication = replication.throughLog();
        return this;
    }

    /// Sets how long an operation may take, including its wait for a leader.
    public ObjectBuilder<H> timeout(Duration limit) {
        timeout = MapOptions.defaults().withTimeout(limit).timeout();
        return this;
    }

    /// Opens it, and creates it if there is none and replicas were asked for. The client closes the handle unless the caller does so first.
    ///
    /// @throws NoSuchNameException if there is none, and no replicas were asked for
    /// @throws IllegalArgumentException if it exists with another type, codec or number of replicas; or if it is new, and there are too few
    ///         durable nodes or one lacks the type
    public H open() {
        return handle.apply(replication.open(client.session(), spec.name(), () -> spec, timeout, false).orElseThrow(
                () -> NoSuchNameException.of("there is no " + spec.kind().noun() + " '" + spec.name() + "'; replicas(…) creates it", null)),
                replication.isOneSided());
    }
}
