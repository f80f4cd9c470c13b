package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;
import io.leasehold.benchmarks.workload.Records;
import io.leasehold.benchmarks.workload.Requests;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.Response;
import redis.clients.jedis.util.KeyValue;

/// Redis through Jedis: a connection of its own for each thread, which is what a pool hands out; pipelines for many operations.
///
/// @param awaitedReplicas how many replicas must acknowledge a map's `set` before it returns
record JedisConnector(String host, int port, int awaitedReplicas) implements Connector {
    private static final double NANOS = 1e9;
    /// A sync on a busy disk can take longer than the default timeout.
    private static final int REPLICATED_TIMEOUT_MILLIS = 60_000;

    JedisConnector(String host, int port) {
        this(host, port, 0);
    }

    @Override
    public Client connect() {
        int timeoutMillis = awaitedReplicas == 0 ? Protocol.DEFAULT_TIMEOUT : REPLICATED_TIMEOUT_MILLIS;
        return new JedisClient(new PerThread<>(() -> new Jedis(host, port, timeoutMillis)), awaitedReplicas);
    }

    private record JedisClient(PerThread<Jedis> connections, int awaitedReplicas) implements Client {
        @Override
        public MapStore map(String name, long entries) {
            return new JedisMap(connections, name.getBytes(StandardCharsets.UTF_8), awaitedReplicas);
        }

        @Override
        public QueueStore queue(String name) {
            return new JedisQueue(connections, name.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public void close() {
            connections.all().forEach(Jedis::close);
        }
    }

    /// Strings under the keys themselves, with the map's name before them.
    private record JedisMap(PerThread<Jedis> connections, byte[] name, int awaitedReplicas) implements MapStore {
        @Override
        public byte @Nullable [] get(byte[] key) {
            return connections.get().get(Records.qualified(name, key));
        }

        @Override
        public void set(byte[] key, byte[] value) {
            if (awaitedReplicas == 0) {
                connections.get().set(Records.qualified(name, key), value);
                return;
            }
            try (Pipeline pipeline = connections.get().pipelined()) {
                Response<String> stored = pipeline.set(Records.qualified(name, key), value);
                Response<Long> replicas = pipeline.waitReplicas(awaitedReplicas, 0);
                pipeline.sync();
                if (!"OK".equals(stored.get()) || replicas.get() < awaitedReplicas) {
                    throw new IllegalStateException("SET returned " + stored.get() + ", and WAIT " + replicas.get());
                }
            }
        }

        @Override
        public void execute(Requests requests) {
            List<Response<byte[]>> found = new ArrayList<>();
            try (Pipeline pipeline = connections.get().pipelined()) {
                requests.reads().forEach(key -> found.add(pipeline.get(Records.qualified(name, key))));
                for (int i = 0; i < requests.writes().size(); i++) {
                    pipeline.set(Records.qualified(name, requests.writes().get(i)), requests.value(i));
                }
                pipeline.sync();
            }
            for (int i = 0; i < found.size(); i++) {
                requests.answer(i, found.get(i).get());
            }
        }

        @Override
        public void remove(List<byte[]> keys) {
            connections.get().del(keys.stream().map(key -> Records.qualified(name, key)).toArray(byte[][]::new));
        }
    }

    /// A list: in from the left, out to the right.
    private record JedisQueue(PerThread<Jedis> connections, byte[] name) implements QueueStore {
        @Override
        public void put(byte[] element) {
            connections.get().lpush(name, element);
        }

        @Override
        public byte @Nullable [] take(Duration patience) {
            KeyValue<byte[], byte[]> taken = connections.get().brpop(patience.toNanos() / NANOS, name);
            return taken == null ? null : taken.getValue();
        }

        @Override
        public void putAll(List<byte[]> elements) {
            connections.get().lpush(name, elements.toArray(byte[][]::new));
        }

        @Override
        public int takeAll(int most, Duration patience) {
            List<byte[]> taken = connections.get().rpop(name, most);
            return taken != null && !taken.isEmpty() ? taken.size() : take(patience) == null ? 0 : 1;
        }
    }
}
