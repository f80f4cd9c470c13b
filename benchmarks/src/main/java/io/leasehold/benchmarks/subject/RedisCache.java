package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.CacheStore;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;

/// Redis with `allkeys-lfu` through a Jedis pool. It has a bound only on memory, so it gets what about so many entries take.
public record RedisCache(String address, int entries) implements CacheStore.Opener {
    @Override
    public CacheStore open() {
        HostAndPort server = HostAndPort.from(address);
        Jedis admin = new Jedis(server);
        Store store = new Store(new JedisConnector(server.getHost(), server.getPort(), 0, true, null).connect(), admin);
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

    private record Store(JedisConnector.JedisClient client, Jedis admin) implements CacheStore {
        @Override
        public byte @Nullable [] get(String key) {
            return client.exchange(jedis -> jedis.get(bytes(key)));
        }

        @Override
        public void put(String key, byte[] value) {
            client.exchange(jedis -> jedis.set(bytes(key), value));
        }

        @Override
        public List<String> missing(List<String> keys) {
            List<String> values = client.exchange(jedis -> jedis.mget(keys.toArray(String[]::new)));
            return IntStream.range(0, keys.size()).filter(i -> values.get(i) == null).mapToObj(keys::get).toList();
        }

        @Override
        public void putAll(Map<String, byte[]> entries) {
            client.pipelined(pipeline -> entries.forEach((key, value) -> pipeline.set(bytes(key), value)));
        }

        @Override
        public long size() {
            return client.exchange(Jedis::dbSize);
        }

        @Override
        public long evictions() {
            synchronized (admin) {
                return info(admin, "evicted_keys");
            }
        }

        @Override
        public void close() {
            client.close();
            admin.close();
        }
    }
}
