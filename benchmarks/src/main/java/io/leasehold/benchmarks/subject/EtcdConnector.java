package io.leasehold.benchmarks.subject;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.KV;
import io.etcd.jetcd.KeyValue;
import io.etcd.jetcd.op.Op;
import io.etcd.jetcd.options.PutOption;
import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;
import io.leasehold.benchmarks.workload.Records;
import io.leasehold.benchmarks.workload.Requests;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/// etcd through jetcd: all threads share one gRPC channel, and reads are linearizable, as they are by default.
record EtcdConnector(List<URI> endpoints) implements Connector {
    private static final int TIMEOUT_SECONDS = 60;

    @Override
    public Client connect() {
        return new EtcdClient(io.etcd.jetcd.Client.builder().endpoints(endpoints).loadBalancerPolicy("round_robin").build());
    }

    private static <T> T await(CompletableFuture<T> response) throws Exception {
        return response.get(TIMEOUT_SECONDS, TimeUnit.SECONDS);
    }

    private record EtcdClient(io.etcd.jetcd.Client client) implements Client {
        @Override
        public MapStore map(String name, long entries) {
            return new EtcdMap(client.getKVClient(), ByteSequence.from(name, StandardCharsets.UTF_8));
        }

        @Override
        public QueueStore queue(String name) {
            throw new UnsupportedOperationException("etcd has no queues");
        }

        @Override
        public void close() {
            client.close();
        }
    }

    private record EtcdMap(KV store, ByteSequence name) implements MapStore {
        private ByteSequence qualified(byte[] key) {
            return ByteSequence.from(Records.qualified(name.getBytes(), key));
        }

        @Override
        public byte @Nullable [] get(byte[] key) throws Exception {
            List<KeyValue> found = await(store.get(qualified(key))).getKvs();
            return found.isEmpty() ? null : found.getFirst().getValue().getBytes();
        }

        @Override
        public void set(byte[] key, byte[] value) throws Exception {
            await(store.put(qualified(key), ByteSequence.from(value)));
        }

        @Override
        public void execute(Requests requests) throws Exception {
            for (int i = 0; i < requests.reads().size(); i++) {
                requests.answer(i, get(requests.reads().get(i)));
            }
            await(store.txn().Then(IntStream.range(0, requests.writes().size())
                    .mapToObj(i -> Op.put(qualified(requests.writes().get(i)), ByteSequence.from(requests.value(i)), PutOption.DEFAULT))
                    .toArray(Op[]::new)).commit());
        }

        @Override
        public void remove(List<byte[]> keys) throws Exception {
            for (byte[] key : keys) {
                await(store.delete(qualified(key)));
            }
        }
    }
}
