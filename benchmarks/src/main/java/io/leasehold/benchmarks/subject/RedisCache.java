package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.CacheStore;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.ConnectionPoolConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPooled;
import redis.clients.jedis.Pipeline;

/// Redis with `allkeys-lfu` through a Jedis pool. It has a bound only on memory, so it gets what about so many entries take.
public record RedisCache(String address, int entries) implements CacheStore.Opener {
    private static final int POOL = 64;

    @Override
    public CacheStore open() {
        ConnectionPoolConfig config = new ConnectionPoolConfig();
        config.setMaxTotal(POOL);
        config.setMaxIdle(POOL);
        Jedis admin = new Jedis(HostAndPort.from(address));
        Store store = new Store(new JedisPooled(HostAndPort.from(address), config), admin);
        admin.flushAll();
        admin.configSet(Map.of("maxmemory", "0", "maxmemory-policy", "allkeys-lfu"));
        double _ = store.replay(IntStream.range(0, entries).toArray());
        admin.configSet("maxmemory", Long.toString(info(admin, "used_memory")));
        admin.flushAll();
        return store;
    }

    private static long info(Jedis admin, String field) {
        return admin.info().lines().filter(line -> line.startsWith(field + ":"))
                .mapToLong(line -> Long.parseLong(line.substring(field.length() + 1))).findFirst().orElseThrow();
    }

    private static byte[] bytes(String key) {
        return key.getBytes(StandardCharsets.UTF_8);
    }

    private record Store(JedisPooled pool, Jedis admin) implements CacheStore {
        @Override
        public byte @Nullable [] get(String key) {
            return pool.get(bytes(key));
        }

        @Override
        public void put(String key, byte[] value) {
            pool.set(bytes(key), value);
        }

        @Override
        public List<String> missing(List<String> keys) {
            List<String> values = pool.mget(keys.toArray(String[]::new));
            return IntStream.range(0, keys.size()).filter(i -> values.get(i) == null).mapToObj(keys::get).toList();
        }

        @Override
        public void putAll(Map<String, byte[]> entries) {
            try (Pipeline pipeline = pool.pipelined()) {
                entries.forEach((key, value) -> pipeline.set(bytes(key), value));
            }
        }

        @Override
        public long size() {
            return pool.dbSize();
        }

        @Override
        public long evictions() {
            synchronized (admin) {
                return info(admin, "evicted_keys");
            }
        }

        @Override
        public void close() {
            pool.close();
            admin.close();
        }
    }
}
