package io.leasehold.benchmarks.subject;

import com.google.common.base.Preconditions;
import io.leasehold.benchmarks.workload.CoordinationStore;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Participant;
import io.leasehold.structures.Permit;
import io.leasehold.structures.RemoteElection;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteRateLimiter;
import io.leasehold.structures.RemoteSemaphore;
import io.leasehold.structures.RemoteTopic;
import io.leasehold.structures.Subscription;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Supplier;

/// Coordination by Leasehold's builders, with default options.
final class LeaseholdCoordination implements CoordinationStore {
    private final Leasehold client;
    private final Supplier<Leasehold> others;
    private final RemoteSemaphore semaphore;
    private final RemoteElection<String> election;
    private final RemoteRateLimiter<String> limiter;
    private final Map<String, RemoteTopic<byte[]>> topics = new ConcurrentHashMap<>();
    private final Map<String, RemoteHashMap<String, byte[]>> maps = new ConcurrentHashMap<>();
    private final List<Subscription> subscriptions = new CopyOnWriteArrayList<>();

    /// @param others connects a client that the caller closes
    LeaseholdCoordination(Leasehold client, Supplier<Leasehold> others) {
        this.client = client;
        this.others = others;
        semaphore = client.semaphore("semaphore").permits(PERMITS).open();
        election = client.election("election", Codec.UTF_8).open();
        limiter = client.rateLimiter("limiter", Codec.UTF_8).rate(RATE, Duration.ofSeconds(1)).open();
    }

    @Override
    public void usePermit() throws InterruptedException {
        try (Permit permit = semaphore.acquire()) {
            Preconditions.checkState(permit.isHeld(), "the permit was lost");
        }
    }

    @Override
    public void leadBriefly() throws InterruptedException {
        try (Participant me = election.join("me")) {
            me.awaitLeadership();
        }
    }

    @Override
    public boolean admit(int key) {
        return limiter.tryAcquire("key-" + key);
    }

    @Override
    public void publish(String topic, byte[] message) {
        long _ = topics.computeIfAbsent(topic, name -> client.topic(name, Codec.BYTES).open()).publish(message);
    }

    /// A gap leaves the count of messages short, which the caller notices.
    @Override
    public void subscribe(String topic, Runnable onMessage) {
        subscriptions.add(others.get().topic(topic, Codec.BYTES).open().subscribe(_ -> onMessage.run(), () -> { }));
    }

    @Override
    public void change(String map, byte[] value) {
        maps.computeIfAbsent(map, name -> withEvents(client, name)).set(map, value);
    }

    @Override
    public void listen(String map, Runnable onChange) {
        subscriptions.add(withEvents(others.get(), map).listen(_ -> onChange.run(), () -> { }));
    }

    private static RemoteHashMap<String, byte[]> withEvents(Leasehold client, String name) {
        return client.map(name, Codec.UTF_8, Codec.BYTES).events().open();
    }

    @Override
    public void close() {
        subscriptions.forEach(Subscription::close);
    }
}
