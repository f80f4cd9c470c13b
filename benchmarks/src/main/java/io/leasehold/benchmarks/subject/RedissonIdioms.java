package io.leasehold.benchmarks.subject;

import com.google.common.collect.Iterables;
import io.leasehold.benchmarks.workload.IdiomStore;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.redisson.api.RMap;
import org.redisson.api.RStream;
import org.redisson.api.RedissonClient;
import org.redisson.api.stream.StreamAddArgs;
import org.redisson.api.stream.StreamCreateGroupArgs;
import org.redisson.api.stream.StreamMessageId;
import org.redisson.api.stream.StreamReadGroupArgs;

/// The idioms through Redisson. Its jobs lie in a stream.
final class RedissonIdioms implements IdiomStore {
    private static final String JOBS = "jobs";

    private final RedissonClient client;
    private final RStream<byte[], byte[]> jobs;

    RedissonIdioms(RedissonClient client) {
        this.client = client;
        jobs = client.getStream(JOBS);
        if (!jobs.isExists()) {
            jobs.createGroup(StreamCreateGroupArgs.name(JOBS).makeStream());
        }
    }

    @Override
    public void lock(String name) {
        client.getLock(name).lock();
    }

    @Override
    public boolean tryLock(String name) {
        return client.getLock(name).tryLock();
    }

    @Override
    public void unlock(String name) {
        client.getLock(name).unlock();
    }

    @Override
    public byte[] runJob(byte[] job) {
        jobs.add(StreamAddArgs.entry(new byte[1], job));
        Map.Entry<StreamMessageId, Map<byte[], byte[]>> received =
                Iterables.getOnlyElement(jobs.readGroup(JOBS, JOBS, StreamReadGroupArgs.neverDelivered().count(1)).entrySet());
        jobs.ack(JOBS, received.getKey());
        jobs.remove(received.getKey());
        return Iterables.getOnlyElement(received.getValue().values());
    }

    @Override
    public void useBriefly(String name, byte[] entry) {
        RMap<byte[], byte[]> map = client.getMap(name);
        map.fastPut(entry, entry);
        map.delete();
    }

    @Override
    public byte @Nullable [] openAndGet(String name, byte[] key) {
        return client.<byte[], byte[]>getMap(name).get(key);
    }

    @Override
    public void fill(String name, Map<byte[], byte[]> entries) {
        client.<byte[], byte[]>getMap(name).putAll(entries);
    }

    @Override
    public void clear(String name) {
        client.getMap(name).clear();
    }
}
