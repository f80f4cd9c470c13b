package io.leasehold.structures;

import java.time.Duration;
import java.util.Objects;

/// Opens a [RemoteAtomicLong] of a [Leasehold] client. Not thread-safe.
public final class CounterBuilder {
    private final Leasehold client;
    private final String name;
    private Duration timeout = MapOptions.defaults().timeout();
    private boolean recreates;
    private Replication replication = Replication.UNSPECIFIED;

    CounterBuilder(Leasehold client, String name) {
        this.client = client;
        this.name = Objects.requireNonNull(name, "name");
    }

    /// Sets how long an operation may take, including its wait for an unreachable node.
    ///
    /// @throws IllegalArgumentException if it is not positive
    public CounterBuilder timeout(Duration limit) {
        if (!limit.isPositive()) {
            throw new IllegalArgumentException("the timeout must be positive, but is " + limit);
        }
        timeout = limit;
        return this;
    }

    /// Has the handle go on from 0 when the counter is destroyed, or is lost with a restarted node.
    public CounterBuilder recreateIfLost() {
        recreates = true;
        return this;
    }

    /// See [MapBuilder#replicas].
    public CounterBuilder replicas(int count) {
        replication = replication.withReplicas(count);
        return this;
    }

    /// See [MapBuilder#replicasOn].
    public CounterBuilder replicasOn(int... nodes) {
        replication = replication.on(nodes);
        return this;
    }

    /// See [MapBuilder#readsThroughLog].
    public CounterBuilder readsThroughLog() {
        replication = replication.throughLog();
        return this;
    }

    /// Opens the counter, and creates it with the value 0 if there is none. The client closes the handle unless the caller does so first.
    ///
    /// @throws IllegalArgumentException if the name is that of a map or a queue
    public RemoteAtomicLong open() {
        return client.own(RemoteAtomicLong.open(client.session(), name, timeout, recreates, replication));
    }
}
