package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.EverydayStore;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPool;
import redis.clients.jedis.JedisPoolConfig;
import redis.clients.jedis.Pipeline;

/// Redis through a Jedis pool of 64.
public record EverydayRedis(String address, @Nullable TlsFiles tls) implements EverydayStore.Opener {
    private static final int POOL = 64;
    private static final byte[] QUEUE = "queue".getBytes(StandardCharsets.UTF_8);

    @Override
    public EverydayStore open(int sessions) {
        JedisPoolConfig config = new JedisPoolConfig();
        config.setMaxTotal(POOL);
        config.setMaxIdle(POOL);
        DefaultJedisClientConfig.Builder client = DefaultJedisClientConfig.builder();
        if (tls != null) {
            client.ssl(true).sslSocketFactory(tls.read().context().getSocketFactory());
        }
        return new Store(new JedisPool(config, HostAndPort.from(address), client.build()), new LongAdder());
    }

    private record Store(JedisPool pool, LongAdder exchanges) implements EverydayStore {
        private <T extends @Nullable Object> T exchange(Function<Jedis, T> request) {
            exchanges.increment();
            try (Jedis jedis = pool.getResource()) {
                return request.apply(jedis);
            }
        }

        private static byte[] bytes(String key) {
            return key.getBytes(StandardCharsets.UTF_8);
        }

        @Override
        public EverydayStore forThread(int number) {
            return this;
        }

        @Override
        public byte @Nullable [] get(String key) {
            return exchange(jedis -> jedis.get(bytes(key)));
        }

        @Override
        public void put(String key, byte[] value) {
            exchange(jedis -> jedis.set(bytes(key), value));
        }

        @Override
        public void putAll(Map<String, byte[]> entries) {
            exchange(jedis -> {
                try (Pipeline pipeline = jedis.pipelined()) {
                    entries.forEach((key, value) -> pipeline.set(bytes(key), value));
                }
                return entries;
            });
        }

        @Override
        public long increment(String key) {
            return exchange(jedis -> jedis.incr(key));
        }

        @Override
        public byte[] putThenTake(byte[] element) {
            exchange(jedis -> jedis.lpush(QUEUE, element));
            return exchange(jedis -> jedis.brpop(0, QUEUE)).get(1);
        }

        @Override
        public long roundTrips() {
            return exchanges.sum();
        }

        @Override
        public void close() {
            pool.close();
        }
    }
}
