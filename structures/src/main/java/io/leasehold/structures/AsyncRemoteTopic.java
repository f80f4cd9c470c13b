package io.leasehold.structures;

import io.leasehold.structures.internal.client.topic.TopicSender;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Publishes to a [RemoteTopic] without waiting. Thread-safe.
///
/// The messages of one handle take the order of their calls, and those that are pending together travel in one batch. They are bounded as
/// [a map's operations][AsyncRemoteHashMap] are. If a batch ends in doubt, the messages that wait behind it fail without effect.
///
/// @param <E> the messages
public final class AsyncRemoteTopic<E> {
    private final RemoteTopic<E> topic;
    private final TopicSender sender;
    private final boolean waitsForRoom;

    AsyncRemoteTopic(RemoteTopic<E> topic, TopicSender sender, boolean waitsForRoom) {
        this.topic = topic;
        this.sender = sender;
        this.waitsForRoom = waitsForRoom;
    }

    /// The view whose calls block while too much is pending, where these would fail.
    public AsyncRemoteTopic<E> waitingForRoom() {
        return new AsyncRemoteTopic<>(topic, sender, true);
    }

    /// See [RemoteTopic#publish].
    public CompletableFuture<Long> publish(E message) {
        return sender.publishAsync(() -> List.of(topic.encode(message)), waitsForRoom);
    }

    /// See [RemoteTopic#publishAll].
    public CompletableFuture<Long> publishAll(Collection<? extends E> messages) {
        return sender.publishAsync(() -> topic.encodeAll(messages), waitsForRoom);
    }
}
