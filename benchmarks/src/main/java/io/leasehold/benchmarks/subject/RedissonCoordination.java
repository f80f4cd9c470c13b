package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.CoordinationStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.IntStream;
import org.redisson.Redisson;
import org.redisson.api.RLock;
import org.redisson.api.RRateLimiter;
import org.redisson.api.RSemaphore;
import org.redisson.api.RateType;
import org.redisson.api.RedissonClient;
import org.redisson.api.map.event.EntryUpdatedListener;

/// Coordination through Redisson's quickest kinds. Its semaphore leaks the permits of a dead client, its topic has no history, and a lock
/// stands in for the election that it lacks.
final class RedissonCoordination implements CoordinationStore {
    private final RedissonClient client;
    private final RSemaphore semaphore;
    private final RLock leader;
    private final List<RRateLimiter> limiters;
    private final List<RedissonClient> subscribers = new CopyOnWriteArrayList<>();

    RedissonCoordination(RedissonClient client) {
        this.client = client;
        semaphore = client.getSemaphore("semaphore");
        semaphore.trySetPermits(PERMITS);
        leader = client.getLock("election");
        limiters = IntStream.range(0, KEYS).mapToObj(key -> client.getRateLimiter("key-" + key)).toList();
        limiters.forEach(limiter -> limiter.trySetRate(RateType.OVERALL, RATE, Duration.ofSeconds(1)));
    }

    @Override
    public void usePermit() throws InterruptedException {
        semaphore.acquire();
        semaphore.release();
    }

    @Override
    @SuppressWarnings("LockNotBeforeTry") // Nothing runs under the lock.
    public void leadBriefly() {
        leader.lock();
        leader.unlock();
    }

    @Override
    public boolean admit(int key) {
        return limiters.get(key).tryAcquire();
    }

    @Override
    public void publish(String topic, byte[] message) {
        client.getTopic(topic).publish(message);
    }

    @Override
    public void subscribe(String topic, Runnable onMessage) {
        RedissonClient subscriber = Redisson.create(client.getConfig());
        subscribers.add(subscriber);
        subscriber.getTopic(topic).addListener(byte[].class, (_, _) -> onMessage.run());
    }

    @Override
    public void change(String map, byte[] value) {
        client.getMapCache(map).fastPut(new byte[1], value);
    }

    @Override
    public void listen(String map, Runnable onChange) {
        // The entry exists first, so that each change is an update.
        change(map, new byte[1]);
        RedissonClient listener = Redisson.create(client.getConfig());
        subscribers.add(listener);
        listener.getMapCache(map).addListener((EntryUpdatedListener<Object, Object>) _ -> onChange.run());
    }

    @Override
    public void close() {
        subscribers.forEach(RedissonClient::shutdown);
    }
}
