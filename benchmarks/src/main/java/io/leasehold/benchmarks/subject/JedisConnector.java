package io.leasehold.benchmarks.subject;

import com.google.common.collect.Lists;
import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.CoordinationStore;
import io.leasehold.benchmarks.workload.IdiomStore;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;
import io.leasehold.benchmarks.workload.Records;
import io.leasehold.benchmarks.workload.Requests;
import io.leasehold.benchmarks.workload.TableStore;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.JedisPool;
import redis.clients.jedis.JedisPoolConfig;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.params.ScanParams;
import redis.clients.jedis.resps.ScanResult;
import redis.clients.jedis.util.KeyValue;

/// Redis through Jedis, with pipelines for many operations.
///
/// @param awaitedReplicas how many replicas must acknowledge a map's `set` before it returns
/// @param isPooled whether threads borrow from a pool of 64 connections, as in an application, or each has its own, which is faster
// The successor of JedisPool lends no Jedis, which the other mode uses too, and that of ssl() takes no SSLContext.
@SuppressWarnings("deprecation")
record JedisConnector(String host, int port, int awaitedReplicas, boolean isPooled, @Nullable TlsFiles tls) implements Connector {
    private static final double NANOS = 1e9;
    /// A sync on a busy disk can take longer than the default timeout.
    private static final int REPLICATED_TIMEOUT_MILLIS = 60_000;
    private static final int POOL = 64;
    private static final int SCAN_PAGE = 1000;

    JedisConnector(String host, int port, int awaitedReplicas) {
        this(host, port, awaitedReplicas, false, null);
    }

    @Override
    public JedisClient connect() {
        DefaultJedisClientConfig.Builder config = DefaultJedisClientConfig.builder()
                .timeoutMillis(awaitedReplicas == 0 ? Protocol.DEFAULT_TIMEOUT : REPLICATED_TIMEOUT_MILLIS);
        if (tls != null) {
            config.ssl(true).sslSocketFactory(tls.read().context().getSocketFactory());
        }
        JedisPoolConfig size = new JedisPoolConfig();
        size.setMaxTotal(POOL);
        size.setMaxIdle(POOL);
        HostAndPort server = new HostAndPort(host, port);
        return new JedisClient(isPooled ? new JedisPool(size, server, config.build()) : null,
                new PerThread<>(() -> new Jedis(server, config.build())), awaitedReplicas, new LongAdder());
    }

    @Override
    public boolean hasIdioms() {
        return true;
    }

    record JedisClient(@Nullable JedisPool pool, PerThread<Jedis> own, int awaitedReplicas, LongAdder exchanges) implements Client {
        <T extends @Nullable Object> T exchange(Function<Jedis, T> request) {
            exchanges.increment();
            if (pool == null) {
                return request.apply(own.get());
            }
            try (Jedis borrowed = pool.getResource()) {
                return request.apply(borrowed);
            }
        }

        /// Sends commands together, and returns their responses.
        List<Object> pipelined(Consumer<Pipeline> commands) {
            List<Object> responses = exchange(jedis -> {
                try (Pipeline pipeline = jedis.pipelined()) {
                    commands.accept(pipeline);
                    return pipeline.syncAndReturnAll();
                }
            });
            for (Object response : responses) {
                if (response instanceof Exception refusal) {
                    throw new IllegalStateException("Redis has refused a command", refusal);
                }
            }
            return responses;
        }

        @Override
        public MapStore map(String name, long entries) {
            return new JedisMap(this, name.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public QueueStore queue(String name) {
            return new JedisQueue(this, name.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public TableStore table(String name) {
            return new JedisHash(this, name.getBytes(StandardCharsets.UTF_8));
        }

        @Override
        public IdiomStore idioms() {
            return new JedisIdioms(this);
        }

        @Override
        public CoordinationStore coordination() {
            return new JedisCoordination(this);
        }

        @Override
        public long increment() {
            return exchange(jedis -> jedis.incr("counter"));
        }

        @Override
        public long roundTrips() {
            return exchanges.sum();
        }

        @Override
        public void close() {
            own.all().forEach(Jedis::close);
            Optional.ofNullable(pool).ifPresent(JedisPool::close);
        }
    }

    /// Strings under the keys themselves, with the map's name before them.
    private record JedisMap(JedisClient client, byte[] name) implements MapStore {
        @Override
        public byte @Nullable [] get(byte[] key) {
            return client.exchange(jedis -> jedis.get(Records.qualified(name, key)));
        }

        @Override
        public void set(byte[] key, byte[] value) {
            if (client.awaitedReplicas == 0) {
                client.exchange(jedis -> jedis.set(Records.qualified(name, key), value));
                return;
            }
            List<Object> responses = client.pipelined(pipeline -> {
                pipeline.set(Records.qualified(name, key), value);
                pipeline.waitReplicas(client.awaitedReplicas, 0);
            });
            if (!"OK".equals(responses.getFirst()) || (Long) responses.getLast() < client.awaitedReplicas) {
                throw new IllegalStateException("SET and WAIT returned " + responses);
            }
        }

        @Override
        public void putAll(Map<byte[], byte[]> entries) {
            client.pipelined(pipeline -> entries.forEach((key, value) -> pipeline.set(Records.qualified(name, key), value)));
        }

        @Override
        public void execute(Requests requests) {
            List<Object> found = client.pipelined(pipeline -> {
                requests.reads().forEach(key -> pipeline.get(Records.qualified(name, key)));
                for (int i = 0; i < requests.writes().size(); i++) {
                    pipeline.set(Records.qualified(name, requests.writes().get(i)), requests.value(i));
                }
            });
            for (int i = 0; i < requests.reads().size(); i++) {
                requests.answer(i, (byte[]) found.get(i));
            }
        }

        @Override
        public void remove(List<byte[]> keys) {
            client.exchange(jedis -> jedis.del(keys.stream().map(key -> Records.qualified(name, key)).toArray(byte[][]::new)));
        }
    }

    private record JedisHash(JedisClient client, byte[] name) implements TableStore {
        @Override
        public void putAll(Map<byte[], byte[]> entries) {
            client.exchange(jedis -> jedis.hset(name, entries));
        }

        @Override
        public Collection<byte[]> getAll(List<byte[]> keys) {
            return client.exchange(jedis -> jedis.hmget(name, keys.toArray(byte[][]::new)));
        }

        @Override
        public Collection<byte[]> getAsync(List<byte[]> keys) {
            return Lists.transform(client.pipelined(pipeline -> keys.forEach(key -> pipeline.hget(name, key))), byte[].class::cast);
        }

        @Override
        public void scan(Consumer<byte[]> action) {
            for (byte[] next = ScanParams.SCAN_POINTER_START_BINARY; next != null;) {
                byte[] cursor = next;
                ScanResult<Map.Entry<byte[], byte[]>> page = client.exchange(jedis -> jedis.hscan(name, cursor,
                        new ScanParams().count(SCAN_PAGE)));
                page.getResult().forEach(entry -> action.accept(entry.getValue()));
                next = page.isCompleteIteration() ? null : page.getCursorAsBytes();
            }
        }
    }

    /// A list: in from the left, out to the right.
    private record JedisQueue(JedisClient client, byte[] name) implements QueueStore {
        @Override
        public void put(byte[] element) {
            client.exchange(jedis -> jedis.lpush(name, element));
        }

        @Override
        public byte @Nullable [] take(Duration patience) {
            KeyValue<byte[], byte[]> taken = client.exchange(jedis -> jedis.brpop(patience.toNanos() / NANOS, name));
            return taken == null ? null : taken.getValue();
        }

        @Override
        public void putAll(List<byte[]> elements) {
            client.exchange(jedis -> jedis.lpush(name, elements.toArray(byte[][]::new)));
        }

        @Override
        public int takeAll(int most, Duration patience) {
            List<byte[]> taken = client.exchange(jedis -> jedis.rpop(name, most));
            return taken != null && !taken.isEmpty() ? taken.size() : take(patience) == null ? 0 : 1;
        }
    }
}
