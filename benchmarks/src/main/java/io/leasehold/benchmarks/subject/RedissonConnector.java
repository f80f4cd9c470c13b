package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.CoordinationStore;
import io.leasehold.benchmarks.workload.IdiomStore;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;
import io.leasehold.benchmarks.workload.TableStore;
import org.redisson.Redisson;
import org.redisson.api.RMap;
import org.redisson.api.RedissonClient;
import org.redisson.client.codec.ByteArrayCodec;
import org.redisson.config.Config;

/// Redis through Redisson, with its default options.
record RedissonConnector(String address) implements Connector {
    private static final int SCAN_PAGE = 1000;

    @Override
    public Client connect() {
        Config config = new Config().setCodec(ByteArrayCodec.INSTANCE);
        config.useSingleServer().setAddress("redis://" + address);
        return new RedissonSession(Redisson.create(config));
    }

    @Override
    public boolean hasIdioms() {
        return true;
    }

    private record RedissonSession(RedissonClient client) implements Client {
        @Override
        public MapStore map(String name, long entries) {
            RMap<byte[], byte[]> map = client.getMap(name);
            return new JdkMapStore(map, map::fastPut);
        }

        @Override
        public QueueStore queue(String name) {
            return new JdkQueueStore(client.getBlockingQueue(name));
        }

        @Override
        @SuppressWarnings("NullAway") // Redisson does not declare that the future of an absent key has null.
        public TableStore table(String name) {
            RMap<byte[], byte[]> map = client.getMap(name);
            return new JdkTableStore(map, map::getAll, map::getAsync, map.entrySet(SCAN_PAGE));
        }

        @Override
        public IdiomStore idioms() {
            return new RedissonIdioms(client);
        }

        @Override
        public CoordinationStore coordination() {
            return new RedissonCoordination(client);
        }

        @Override
        public long increment() {
            return client.getAtomicLong("counter").incrementAndGet();
        }

        @Override
        public void close() {
            client.shutdown();
        }
    }
}
