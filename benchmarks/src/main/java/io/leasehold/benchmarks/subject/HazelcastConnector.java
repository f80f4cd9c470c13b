package io.leasehold.benchmarks.subject;

import com.hazelcast.client.HazelcastClient;
import com.hazelcast.client.config.ClientConfig;
import com.hazelcast.core.HazelcastInstance;
import com.hazelcast.core.Pipelining;
import com.hazelcast.map.IMap;
import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;
import io.leasehold.benchmarks.workload.Requests;
import io.leasehold.benchmarks.workload.TableStore;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/// Hazelcast as client and server: one client for all threads, [Pipelining] for many operations, no near cache.
record HazelcastConnector(String address) implements Connector {
    @Override
    public Client connect() {
        ClientConfig config = new ClientConfig();
        config.getNetworkConfig().addAddress(address).getAutoDetectionConfig().setEnabled(false);
        config.setProperty("hazelcast.phone.home.enabled", "false");
        return new HazelcastSession(HazelcastClient.newHazelcastClient(config));
    }

    private record HazelcastSession(HazelcastInstance client) implements Client {
        @Override
        public MapStore map(String name, long entries) {
            return new HazelcastMap(client.getMap(name));
        }

        @Override
        public QueueStore queue(String name) {
            return new JdkQueueStore(client.getQueue(name));
        }

        @Override
        public TableStore table(String name) {
            IMap<byte[], byte[]> map = client.getMap(name);
            return new JdkTableStore(map, map::getAll, map::getAsync, () -> map.entrySet().iterator());
        }

        @Override
        public long increment() {
            return client.<String, Long>getMap("counters").<Long>executeOnKey("counter", entry -> {
                entry.setValue(Objects.requireNonNullElse(entry.getValue(), 0L) + 1);
                return entry.getValue();
            });
        }

        @Override
        public void close() {
            client.shutdown();
        }
    }

    private record HazelcastMap(IMap<byte[], byte[]> map) implements MapStore {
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
        public void execute(Requests requests) throws Exception {
            if (!requests.reads().isEmpty()) {
                Pipelining<byte[]> reads = new Pipelining<>(requests.reads().size());
                for (byte[] key : requests.reads()) {
                    reads.add(map.getAsync(key));
                }
                Pipelining<Void> writes = startWrites(requests);
                List<byte[]> found = reads.results();
                for (int i = 0; i < found.size(); i++) {
                    requests.answer(i, found.get(i));
                }
                writes.results();
            } else {
                startWrites(requests).results();
            }
        }

        private Pipelining<Void> startWrites(Requests requests) throws InterruptedException {
            Pipelining<Void> writes = new Pipelining<>(Math.max(1, requests.writes().size()));
            for (int i = 0; i < requests.writes().size(); i++) {
                writes.add(map.setAsync(requests.writes().get(i), requests.value(i)));
            }
            return writes;
        }

        @Override
        public void remove(List<byte[]> keys) throws Exception {
            Pipelining<byte[]> removed = new Pipelining<>(keys.size());
            for (byte[] key : keys) {
                removed.add(map.removeAsync(key));
            }
            removed.results();
        }
    }
}
