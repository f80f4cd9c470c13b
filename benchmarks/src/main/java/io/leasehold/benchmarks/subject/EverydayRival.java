package io.leasehold.benchmarks.subject;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.map.IMap;
import io.leasehold.benchmarks.workload.EverydayStore;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.sync.RedisCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.codec.RedisCodec;
import io.lettuce.core.codec.StringCodec;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.redisson.Redisson;
import org.redisson.api.RedissonClient;
import org.redisson.codec.CompositeCodec;
import org.redisson.config.Config;

/// Another client library that a Java team might pick, with its default options.
public record EverydayRival(Kind kind, String address) implements EverydayStore.Opener {
    /// The first two talk to Redis.
    public enum Kind { LETTUCE, REDISSON, HAZELCAST }

    @Override
    public EverydayStore open(int sessions) {
        return switch (kind) {
            case LETTUCE -> lettuce(sessions);
            case REDISSON -> redisson();
            case HAZELCAST -> hazelcast();
        };
    }

    private EverydayStore lettuce(int sessions) {
        RedisClient client = RedisClient.create("redis://" + address);
        RedisCodec<String, byte[]> codec = RedisCodec.of(StringCodec.UTF8, ByteArrayCodec.INSTANCE);
        List<RedisCommands<String, byte[]>> all = Stream.generate(() -> client.connect(codec).sync()).limit(sessions).toList();
        return new SharedConnection(client, all, all.getFirst());
    }

    private EverydayStore redisson() {
        org.redisson.client.codec.Codec bytes = org.redisson.client.codec.ByteArrayCodec.INSTANCE;
        Config config = new Config().setCodec(new CompositeCodec(org.redisson.client.codec.StringCodec.INSTANCE, bytes, bytes));
        config.useSingleServer().setAddress("redis://" + address);
        RedissonClient client = Redisson.create(config);
        return new JdkTypes(client.getMap("data"), key -> client.getAtomicLong(key).incrementAndGet(), client.getBlockingQueue("queue"),
                client::shutdown);
    }

    private EverydayStore hazelcast() {
        ClientConfig config = new ClientConfig();
        config.getNetworkConfig().addAddress(address).getAutoDetectionConfig().setEnabled(false);
        HazelcastInstance client = HazelcastClient.newHazelcastClient(config);
        IMap<String, Long> counters = client.getMap("counters");
        return new JdkTypes(client.getMap("data"), key -> counters.<Long>executeOnKey(key, entry -> {
            entry.setValue(Objects.requireNonNullElse(entry.getValue(), 0L) + 1);
            return entry.getValue();
        }), client.getQueue("queue"), client::shutdown);
    }

    private record SharedConnection(RedisClient client, List<RedisCommands<String, byte[]>> all, RedisCommands<String, byte[]> commands)
            implements EverydayStore {
        @Override
        public EverydayStore forThread(int number) {
            return new SharedConnection(client, all, all.get(number % all.size()));
        }

        @Override
        public byte @Nullable [] get(String key) {
            return commands.get(key);
        }

        @Override
        public void put(String key, byte[] value) {
            commands.set(key, value);
        }

        @Override
        public void putAll(Map<String, byte[]> entries) {
            commands.mset(entries);
        }

        @Override
        public long increment(String key) {
            return commands.incr(key);
        }

        /// A shared connection must not block, and the list is never empty here.
        @Override
        public byte[] putThenTake(byte[] element) {
            commands.lpush("queue", element);
            return commands.rpop("queue");
        }

        @Override
        public void close() {
            client.close();
        }
    }

    /// A client that implements the JDK's interfaces, as Leasehold does.
    private record JdkTypes(Map<String, byte[]> map, ToLongFunction<String> counters, BlockingQueue<byte[]> queue, Runnable shutdown)
            implements EverydayStore {
        @Override
        public EverydayStore forThread(int number) {
            return this;
        }

        @Override
        public byte @Nullable [] get(String key) {
            return map.get(key);
        }

        @Override
        public void put(String key, byte[] value) {
            map.put(key, value);
        }

        @Override
        public void putAll(Map<String, byte[]> entries) {
            map.putAll(entries);
        }

        @Override
        public long increment(String key) {
            return counters.applyAsLong(key);
        }

        @Override
        public byte[] putThenTake(byte[] element) throws InterruptedException {
            queue.put(element);
            return queue.take();
        }

        @Override
        public void close() {
            shutdown.run();
        }
    }
}
