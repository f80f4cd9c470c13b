package io.leasehold.structures;

import io.leasehold.structures.internal.queue.QueueType;
import io.leasehold.structures.internal.type.HandleSettings;
import java.time.Duration;
import java.util.Objects;

/// Opens a queue of a [Leasehold] client. Not thread-safe.
///
/// A queue stores its capacity and delivery. If the caller sets neither, an existing queue is opened as it is; otherwise it must match.
///
/// @param <E> the elements
public final class QueueBuilder<E> {
    private final Leasehold client;
    private final String name;
    private final Codec<E> codec;
    private QueueOptions options = QueueOptions.unbounded();
    private AccessPath path = AccessPath.AUTOMATIC;
    private boolean isStrict;
    private HandleSettings settings = HandleSettings.DEFAULT;

    QueueBuilder(Leasehold client, String name, Codec<E> codec) {
        this.client = client;
        this.name = Objects.requireNonNull(name, "name");
        this.codec = Objects.requireNonNull(codec, "codec");
    }

    /// Replaces all options, including those that were set before.
    public QueueBuilder<E> options(QueueOptions all) {
        options = Objects.requireNonNull(all, "options");
        isStrict = true;
        return this;
    }

    /// Bounds the number of elements that may wait.
    public QueueBuilder<E> capacity(int capacity) {
        return options(options.withCapacity(capacity));
    }

    /// Delivers an element again unless its consumer acknowledges it within `visibility`.
    public QueueBuilder<E> acknowledged(Duration visibility) {
        return options(options.acknowledged(visibility));
    }

    /// Sets how long an operation retries, and waits for an unreachable node.
    public QueueBuilder<E> timeout(Duration timeout) {
        options = options.withTimeout(timeout);
        return this;
    }

    /// Forces one-sided operations or calls; by default the link decides.
    public QueueBuilder<E> path(AccessPath accessPath) {
        path = Objects.requireNonNull(accessPath, "path");
        return this;
    }

    /// Has the handle go on with an empty queue of the same shape when this one is destroyed, or is lost with a restarted node. In a
    /// cluster the handle also discards what the other nodes still hold.
    public QueueBuilder<E> recreateIfLost() {
        settings = settings.recreating();
        return this;
    }

    /// See [MapBuilder#replicas].
    public QueueBuilder<E> replicas(int count) {
        settings = settings.withReplicas(count);
        return this;
    }

    /// See [MapBuilder#replicasOn].
    public QueueBuilder<E> replicasOn(int... nodes) {
        settings = settings.on(nodes);
        return this;
    }

    /// Opens the queue, and creates it if there is none. The client closes the handle unless the caller does so first.
    ///
    /// @throws IllegalArgumentException if the queue exists with another codec, or with other options than those set
    public RemoteQueue<E> open() {
        return client.own(new RemoteQueue<>(name, QueueType.TYPE.open(client.opener, name, codec, options, path, isStrict, settings), codec,
                options));
    }
}
