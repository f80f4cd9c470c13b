package io.leasehold.benchmarks.subject;

import com.google.common.primitives.Longs;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.ObjectWorkload;
import java.util.function.Consumer;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.params.ZRangeParams;

/// The structures of [ObjectWorkload] in a [ReplicatedRedis]: strings, a set for each vertex, and a sorted set.
public final class RedisObjects implements ObjectWorkload.Store {
    private static final String VOTES = "votes";

    private final JedisConnector.JedisClient client;

    private RedisObjects(JedisConnector primary) {
        client = primary.connect();
    }

    /// Takes what [ReplicatedRedis#start] has returned.
    public static ObjectWorkload.Opener at(Connector primary) {
        return () -> new RedisObjects((JedisConnector) primary);
    }

    /// The commands and `WAIT` share a round trip.
    private void write(Consumer<Pipeline> commands) {
        client.pipelined(commands.andThen(pipeline -> pipeline.waitReplicas(1, 0)));
    }

    @Override
    public void put(long key, long value) {
        write(pipeline -> pipeline.set(Longs.toByteArray(key), Longs.toByteArray(value)));
    }

    @Override
    public long get(long key) {
        return Longs.fromByteArray(client.exchange(jedis -> jedis.get(Longs.toByteArray(key))));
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
        return client.exchange(jedis -> jedis.scard("v" + vertex));
    }

    @Override
    public void vote(long article, boolean isFor) {
        write(pipeline -> pipeline.zincrby(VOTES, isFor ? 1 : -1, Long.toString(article)));
    }

    @Override
    public int top() {
        return client.exchange(jedis -> jedis.zrangeWithScores(VOTES, new ZRangeParams(0, ObjectWorkload.TOP - 1).rev())).size();
    }
}
