package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.subject.JedisConnector.JedisClient;
import io.leasehold.benchmarks.workload.CoordinationStore;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import redis.clients.jedis.BinaryJedisPubSub;

/// Coordination in Redis's commands. Permits lie in a list, the leader holds a key that expires, and the limiter counts in fixed windows.
final class JedisCoordination implements CoordinationStore {
    private static final String COUNT =
            "local n = redis.call('incr', KEYS[1]) if n == 1 then redis.call('expire', KEYS[1], 1) end return n";
    private static final String SEMAPHORE = "semaphore";

    private final JedisClient client;
    private final JedisIdioms locks;
    private final String count;
    private final List<BinaryJedisPubSub> subscribers = new CopyOnWriteArrayList<>();

    JedisCoordination(JedisClient client) {
        this.client = client;
        locks = new JedisIdioms(client);
        count = client.exchange(jedis -> jedis.scriptLoad(COUNT));
        for (int i = 0; i < PERMITS; i++) {
            client.exchange(jedis -> jedis.rpush(SEMAPHORE, ""));
        }
    }

    @Override
    public void usePermit() {
        client.exchange(jedis -> jedis.blpop(0, SEMAPHORE));
        client.exchange(jedis -> jedis.rpush(SEMAPHORE, ""));
    }

    @Override
    public void leadBriefly() {
        locks.lock("election");
        locks.unlock("election");
    }

    @Override
    public boolean admit(int key) {
        return (Long) client.exchange(jedis -> jedis.evalsha(count, 1, "key-" + key)) <= RATE;
    }

    @Override
    public void publish(String topic, byte[] message) {
        client.exchange(jedis -> jedis.publish(topic.getBytes(StandardCharsets.UTF_8), message));
    }

    @Override
    public void subscribe(String topic, Runnable onMessage) throws InterruptedException {
        CountDownLatch subscribed = new CountDownLatch(1);
        BinaryJedisPubSub subscriber = new BinaryJedisPubSub() {
            @Override
            public void onSubscribe(byte[] channel, int channels) {
                subscribed.countDown();
            }

            @Override
            public void onMessage(byte[] channel, byte[] message) {
                onMessage.run();
            }
        };
        Thread.ofPlatform().daemon().start(() -> client.exchange(jedis -> {
            jedis.subscribe(subscriber, topic.getBytes(StandardCharsets.UTF_8));
            return true;
        }));
        subscribed.await();
        subscribers.add(subscriber);
    }

    /// Redis's own notifications name neither the field nor its value, so the writer publishes the change in the same round trip.
    @Override
    public void change(String map, byte[] value) {
        byte[] name = map.getBytes(StandardCharsets.UTF_8);
        client.pipelined(pipeline -> {
            pipeline.hset(name, name, value);
            pipeline.publish(name, value);
        });
    }

    @Override
    public void listen(String map, Runnable onChange) throws InterruptedException {
        subscribe(map, onChange);
    }

    @Override
    public void close() {
        subscribers.forEach(BinaryJedisPubSub::unsubscribe);
    }
}
