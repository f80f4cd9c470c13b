package io.leasehold.benchmarks.subject;

import com.google.common.base.Preconditions;
import io.leasehold.benchmarks.subject.JedisConnector.JedisClient;
import io.leasehold.benchmarks.workload.IdiomStore;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import redis.clients.jedis.StreamEntryID;
import redis.clients.jedis.params.SetParams;
import redis.clients.jedis.params.XAddParams;
import redis.clients.jedis.params.XReadGroupParams;
import redis.clients.jedis.resps.StreamEntry;

/// The idioms in Redis's commands. A lock is a key that expires: it has no renewal, no token and no line, and a waiter asks again at once.
final class JedisIdioms implements IdiomStore {
    private static final String RELEASE = "return redis.call('get', KEYS[1]) == ARGV[1] and redis.call('del', KEYS[1]) or 0";
    private static final int LOCK_SECONDS = 3600;
    private static final String JOBS = "jobs";

    private final JedisClient client;
    private final String release;

    JedisIdioms(JedisClient client) {
        this.client = client;
        release = client.exchange(jedis -> jedis.scriptLoad(RELEASE));
        if (!client.exchange(jedis -> jedis.exists(JOBS))) {
            client.exchange(jedis -> jedis.xgroupCreate(JOBS, JOBS, StreamEntryID.XGROUP_LAST_ENTRY, true));
        }
    }

    private static String owner() {
        return Long.toString(Thread.currentThread().threadId());
    }

    @Override
    public void lock(String name) {
        while (!tryLock(name)) {
            Thread.onSpinWait();
        }
    }

    @Override
    public boolean tryLock(String name) {
        return client.exchange(jedis -> jedis.set(name, owner(), SetParams.setParams().nx().ex(LOCK_SECONDS)) != null);
    }

    @Override
    public void unlock(String name) {
        Preconditions.checkState(client.exchange(jedis -> jedis.evalsha(release, List.of(name), List.of(owner()))).equals(1L),
                "the lock was lost");
    }

    @Override
    public byte[] runJob(byte[] job) {
        client.exchange(jedis -> jedis.xadd(JOBS, XAddParams.xAddParams(), Map.of(JOBS, new String(job, StandardCharsets.ISO_8859_1))));
        StreamEntry received = client.exchange(jedis -> jedis.xreadGroup(JOBS, JOBS, XReadGroupParams.xReadGroupParams().count(1),
                Map.of(JOBS, StreamEntryID.XREADGROUP_UNDELIVERED_ENTRY))).getFirst().getValue().getFirst();
        client.pipelined(pipeline -> {
            pipeline.xack(JOBS, JOBS, received.getID());
            pipeline.xdel(JOBS, received.getID());
        });
        return received.getFields().getOrDefault(JOBS, "").getBytes(StandardCharsets.ISO_8859_1);
    }

    @Override
    public void useBriefly(String name, byte[] entry) {
        client.exchange(jedis -> jedis.hset(name.getBytes(StandardCharsets.UTF_8), entry, entry));
        client.exchange(jedis -> jedis.del(name));
    }

    @Override
    public byte @Nullable [] openAndGet(String name, byte[] key) {
        return client.exchange(jedis -> Optional.ofNullable(jedis.hget(name.getBytes(StandardCharsets.UTF_8), key))).orElse(null);
    }

    @Override
    public void fill(String name, Map<byte[], byte[]> entries) {
        client.exchange(jedis -> jedis.hset(name.getBytes(StandardCharsets.UTF_8), entries));
    }

    @Override
    public void clear(String name) {
        client.exchange(jedis -> jedis.del(name));
    }
}
