package io.leasehold.benchmarks.subject;

import com.google.common.base.Preconditions;
import com.google.common.primitives.Longs;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.ObjectWorkload;
import java.util.List;
import java.util.function.Consumer;
import redis.clients.jedis.Jedis;
import redis.clients.jedis.Pipeline;

/// The structures of [ObjectWorkload] in a [ReplicatedRedis]: strings, a set for each vertex, and a sorted set.
public final class RedisObjects implements ObjectWorkload.Store {
    private static final int TIMEOUT_MILLIS = 60_000;
    private static final String VOTES = "votes";

    private final PerThread<Jedis> connections;

    private RedisObjects(JedisConnector primary) {
        connections = new PerThread<>(() -> new Jedis(primary.host(), primary.port(), TIMEOUT_MILLIS));
    }

    /// Takes what [ReplicatedRedis#start] has returned.
    public static ObjectWorkload.Opener at(Connector primary) {
        return () -> new RedisObjects((JedisConnector) primary);
    }

    /// The commands and `WAIT` share a round trip.
    private void write(Consumer<Pipeline> commands) {
        try (Pipeline pipeline = connections.get().pipelined()) {
            commands.accept(pipeline);
            pipeline.waitReplicas(1, 0);
            List<Object> responses = pipeline.syncAndReturnAll();
            Preconditions.checkState(responses.stream().noneMatch(Exception.class::isInstance), "Redis responded %s", responses);
        }
    }

    @Override
    public void put(long key, long value) {
        write(pipeline -> pipeline.set(Longs.toByteArray(key), Longs.toByteArray(value)));
    }

    @Override
    public long get(long key) {
        return Longs.fromByteArray(connections.get().get(Longs.toByteArray(key)));
    }

    @Override
    public void addEdge(long one, long other) {
        write(pipeline -> {
            pipeline.sadd("v" + one, Long.toString(other));
            pipeline.sadd("v" + other, Long.toString(one));
        });
    }

    @Override
    public long degree(long vertex) {
        return connections.get().scard("v" + vertex);
    }

    @Override
    public void vote(long article, boolean isFor) {
        write(pipeline -> pipeline.zincrby(VOTES, isFor ? 1 : -1, Long.toString(article)));
    }

    @Override
    public int top() {
        return connections.get().zrevrangeWithScores(VOTES, 0, ObjectWorkload.TOP - 1).size();
    }
}
