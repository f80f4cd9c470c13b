package io.leasehold.benchmarks.subject;

import com.google.common.base.Suppliers;
import io.leasehold.benchmarks.workload.EverydayStore;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.Tls;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.RemoteQueue;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/// A memory node or a cluster through the front door, with default options but for the link.
public record EverydayLeasehold(String address, Link link, @Nullable TlsFiles tls) implements EverydayStore.Opener {
    @Override
    public EverydayStore open(int sessions) {
        SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link));
        Tls secured = tls == null ? Tls.NONE : tls.read();
        List<Store> all = new ArrayList<>();
        for (int i = 0; i < sessions; i++) {
            all.add(new Store(Leasehold.builder().nodes(address).options(options).tls(secured).connect(), all));
        }
        return all.getFirst();
    }

    private static final class Store implements EverydayStore {
        private final Leasehold client;
        private final List<Store> all;
        private final RemoteHashMap<String, byte[]> map;
        // The time to connect must not include structures that the program has not used yet.
        private final Supplier<RemoteHashMap<String, Long>> counters;
        private final Supplier<RemoteQueue<byte[]>> queue;

        Store(Leasehold client, List<Store> all) {
            this.client = client;
            this.all = all;
            map = client.map("data", Codec.UTF_8, Codec.BYTES).open();
            counters = Suppliers.memoize(() -> client.map("counters", Codec.UTF_8, Codec.LONG).open());
            queue = Suppliers.memoize(() -> client.queue("queue", Codec.BYTES).open());
        }

        @Override
        public EverydayStore forThread(int number) {
            return all.get(number % all.size());
        }

        @Override
        public byte @Nullable [] get(String key) {
            return map.get(key);
        }

        @Override
        public void put(String key, byte[] value) {
            map.put(key, value);
        }

        @Override
        public void putAll(Map<String, byte[]> entries) {
            map.putAll(entries);
        }

        @Override
        public long increment(String key) {
            return Objects.requireNonNull(counters.get().merge(key, 1L, Long::sum));
        }

        @Override
        public byte[] putThenTake(byte[] element) throws InterruptedException {
            queue.get().put(element);
            return queue.get().take();
        }

        @Override
        public long roundTrips() {
            return all.stream().map(store -> store.client.session()).flatMap(session -> session.nodes().stream().map(session::on))
                    .mapToLong(Session::roundTrips).sum();
        }

        @Override
        public void close() {
            all.forEach(store -> store.client.close());
        }
    }
}
