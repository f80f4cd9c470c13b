package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.Client;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.MapStore;
import io.leasehold.benchmarks.workload.QueueStore;
import io.leasehold.benchmarks.workload.Quorum;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.MapBuilder;
import io.leasehold.structures.RemoteHashMap;
import java.time.Duration;

/// Maps on durable nodes, with default options but for the link and a timeout that outlasts a restart.
record DurableConnector(String nodes, Link link, boolean replicates) implements Connector {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    @Override
    public Client connect() {
        SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link));
        return new DurableClient(Leasehold.builder().nodes(nodes).options(options).connect(), replicates);
    }

    private record DurableClient(Leasehold client, boolean replicates) implements Client {
        @Override
        public MapStore map(String name, long entries) {
            MapBuilder<byte[], byte[]> builder = client.map(replicates ? name : name + "-unreplicated", Codec.BYTES, Codec.BYTES)
                    .timeout(TIMEOUT);
            RemoteHashMap<byte[], byte[]> map = (replicates ? builder.replicas(Quorum.MEMBERS) : builder).open();
            return new SessionClient.RemoteMapStore(map, new PerThread<>(map::batch));
        }

        @Override
        public QueueStore queue(String name) {
            throw new UnsupportedOperationException("replication is measured on maps only");
        }

        @Override
        public void close() {
            client.close();
        }
    }
}
