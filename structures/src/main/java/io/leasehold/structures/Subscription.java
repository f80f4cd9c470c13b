package io.leasehold.structures;

import io.leasehold.structures.internal.client.handle.Share;
import io.leasehold.structures.internal.client.map.events.EventReader;
import io.leasehold.structures.internal.client.map.state.MapCodecs;
import io.leasehold.structures.internal.client.map.store.MapStore;
import io.leasehold.structures.internal.protocol.map.ChangeEvent;
import java.util.function.Consumer;

/// The registration of a listener for the events of a map or a cache, or for the messages of a topic. Thread-safe.
public final class Subscription implements AutoCloseable {
    private final EventReader follower;

    Subscription(EventReader follower) {
        this.follower = follower;
    }

    static <K, V> Subscription start(String name, Share<MapStore<K, V>> store, Consumer<? super MapEvent<K, V>> listener,
            Runnable onMissed) {
        MapCodecs<K, V> codecs = store.get().codecs();
        EventReader follower = new EventReader(name, store, store.get().pacing().clock(), event -> {
            if (event.type() != ChangeEvent.Type.RETIMED) {
                listener.accept(new MapEvent<>(event, codecs));
            }
        }, onMissed, () -> { });
        follower.start();
        return new Subscription(follower);
    }

    /// Returns when the listener has had the events of all changes that completed before this call, or was told that it has missed some.
    /// It may run the listener on the calling thread. Within the listener it returns at once.
    ///
    /// @throws io.leasehold.lease.LeaseException if a node is unreachable, or with the failure that has ended the subscription
    public void catchUp() {
        follower.catchUp();
    }

    /// Whether events may still come. None come once the subscription is closed, its structure is gone, or the principal may no longer
    /// read that.
    public boolean isActive() {
        return follower.isActive();
    }

    /// Ends the subscription. It does not wait for an event that is being delivered.
    @Override
    public void close() {
        follower.close();
    }
}
