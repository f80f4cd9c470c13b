package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;
import io.leasehold.benchmarks.workload.Requests;
import io.leasehold.lease.Session;
import io.leasehold.structures.AccessPath;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBatch;
import io.leasehold.structures.MapOptions;
import io.leasehold.structures.Protection;
import io.leasehold.structures.QueueOptions;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/// A session with a memory node.
public final class SessionClient implements Client {
    private static final int CACHE_ENTRIES_MAX = 1 << 24;

    private final Session session;
    private final String maps;
    private final Protection protection;
    private final int cacheEntries;
    private final AccessPath path;
    private final Deque<Runnable> open = new ArrayDeque<>();

    /// @param maps what the names of its maps end with on the node
    /// @param cacheEntries places that each map remembers
    SessionClient(Session session, String maps, Protection protection, int cacheEntries, AccessPath path) {
        this.path = path;
        this.session = session;
        this.maps = maps;
        this.protection = protection;
        this.cacheEntries = Math.min(cacheEntries, CACHE_ENTRIES_MAX);
        open.push(session::close);
    }

    public Session session() {
        return session;
    }

    @Override
    public synchronized MapStore map(String name, long entries) {
        // No janitor: nothing has a time to live.
        MapOptions options = MapOptions.defaults().withProtection(protection).withLocationCacheEntries(cacheEntries)
                .withJanitorPause(Duration.ZERO);
        RemoteHashMap<byte[], byte[]> map = Leasehold.on(session).map(name + maps, Codec.BYTES, Codec.BYTES).options(options).path(path)
                .open();
        open.push(map::close);
        return new RemoteMapStore(map, new PerThread<>(map::batch));
    }

    @Override
    public synchronized QueueStore queue(String name) {
        RemoteQueue<byte[]> queue = Leasehold.on(session).queue(name, Codec.BYTES)
                .options(QueueOptions.unbounded().withProtection(protection)).path(path).open();
        open.push(queue::close);
        return new RemoteQueueStore(queue);
    }

    @Override
    public synchronized void close() {
        while (!open.isEmpty()) {
            open.pop().run();
        }
    }

    record RemoteMapStore(RemoteHashMap<byte[], byte[]> map, PerThread<MapBatch<byte[], byte[]>> batches) implements MapStore {
        @Override
        public byte @Nullable [] get(byte[] key) {
            return map.get(key);
        }

        @Override
        public void set(byte[] key, byte[] value) {
            map.set(key, value);
        }

        @Override
        public void put(byte[] key, byte[] value) {
            map.put(key, value);
        }

        @Override
        public void putAll(Map<byte[], byte[]> entries) {
            map.putAll(entries);
        }

        @Override
        public void execute(Requests requests) {
            MapBatch<byte[], byte[]> batch = batches.get();
            batch.clear();
            for (int i = 0; i < requests.reads().size(); i++) {
                batch.get(requests.reads().get(i));
            }
            for (int i = 0; i < requests.writes().size(); i++) {
                batch.set(requests.writes().get(i), requests.value(i));
            }
            batch.execute();
            for (int i = 0; i < requests.reads().size(); i++) {
                requests.answer(i, batch.value(i));
            }
        }

        @Override
        public void remove(List<byte[]> keys) {
            map.removeAll(keys);
        }
    }

    record RemoteQueueStore(RemoteQueue<byte[]> queue) implements QueueStore {
        @Override
        public void put(byte[] element) throws InterruptedException {
            queue.put(element);
        }

        @Override
        public byte @Nullable [] take(Duration patience) throws InterruptedException {
            return queue.poll(patience.toNanos(), TimeUnit.NANOSECONDS);
        }

        @Override
        public void putAll(List<byte[]> elements) {
            queue.addAll(elements);
        }

        @Override
        public int takeAll(int most, Duration patience) throws InterruptedException {
            List<byte[]> taken = new ArrayList<>(most);
            return queue.drainTo(taken, most, patience);
        }
    }
}
