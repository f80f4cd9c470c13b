package io.leasehold.benchmarks.command;

import io.leasehold.benchmarks.process.Host;
import io.leasehold.benchmarks.process.Resources;
import io.leasehold.benchmarks.subject.BareRatis;
import io.leasehold.benchmarks.subject.EtcdCluster;
import io.leasehold.benchmarks.subject.LeaseholdQuorum;
import io.leasehold.benchmarks.subject.Peer;
import io.leasehold.benchmarks.subject.ReplicatedRedis;
import io.leasehold.benchmarks.worker.Crowd;
import io.leasehold.benchmarks.worker.LoadMap;
import io.leasehold.benchmarks.worker.Worker;
import io.leasehold.benchmarks.workload.Connector;
import io.leasehold.benchmarks.workload.Quorum;
import io.leasehold.benchmarks.workload.Workload;
import io.leasehold.rdma.Link;
import io.leasehold.testsupport.internal.ProcessMeter;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/// The servers and clients of one part of `bench replication`, in a fresh directory. A baseline that is not installed is left out.
final class ReplicationStage implements AutoCloseable {
    static final String ETCD = "etcd";
    static final String REDIS = "Redis";
    static final String RATIS = "bare Ratis";
    private static final int CLIENT_MEBIBYTES = 1024;

    private final Resources resources = new Resources();
    private final Host host;
    private final Workload data;

    ReplicationStage(Workload data) throws IOException {
        this.data = data;
        host = resources.add(Host.create());
    }

    static String replicated(Link link) {
        return "replicated, " + name(link);
    }

    static String unreplicated(Link link) {
        return "unreplicated, " + name(link);
    }

    private static String name(Link link) {
        return link == Link.TCP ? "TCP" : "shared memory";
    }

    /// Starts all members at once, since one may wait for the others.
    static void startAll(Quorum quorum) throws Exception {
        Crowd.all(IntStream.range(0, Quorum.MEMBERS).<Callable<Integer>>mapToObj(member -> () -> {
            quorum.start(member);
            return member;
        }).toList());
    }

    LeaseholdQuorum nodes() throws Exception {
        return nodes(_ -> { });
    }

    LeaseholdQuorum nodes(Consumer<LeaseholdQuorum> setUp) throws Exception {
        LeaseholdQuorum nodes = new LeaseholdQuorum(host, data.entries(), data.valueBytes());
        setUp.accept(nodes);
        started(nodes);
        nodes.awaitMembers();
        return nodes;
    }

    Optional<EtcdCluster> etcd(String... options) throws Exception {
        EtcdCluster.obstacle().ifPresent(System.out::println);
        return EtcdCluster.obstacle().isPresent() ? Optional.empty() : Optional.of(started(new EtcdCluster(host, List.of(options))));
    }

    Optional<Connector> redis() throws IOException {
        Optional<String> obstacle = Peer.REDIS_JEDIS.obstacle();
        System.out.println(obstacle.orElse(ReplicatedRedis.SETTINGS));
        return obstacle.isPresent() ? Optional.empty() : Optional.of(ReplicatedRedis.start(host, resources));
    }

    BareRatis bareRatis() throws IOException {
        System.out.println(BareRatis.SETTINGS);
        return BareRatis.start(host, resources);
    }

    ProcessMeter meter(List<Long> pids) throws IOException {
        return resources.add(ProcessMeter.attach(pids));
    }

    private <Q extends Quorum> Q started(Q quorum) throws Exception {
        startAll(resources.add(quorum));
        // A sync costs nothing on tmpfs, so the reader has to know the file system.
        System.out.println(quorum.settings() + "; data on " + Files.getFileStore(host.directory()).type());
        return quorum;
    }

    Worker client(String subject, Connector connector) throws IOException {
        return resources.add(Worker.start("client of " + subject, host, CLIENT_MEBIBYTES, connector));
    }

    /// Starts a client that has written every entry.
    Worker loadedClient(String subject, Connector connector) throws IOException {
        Worker client = client(subject, connector);
        client.perform(new LoadMap(data.map(), 0, data.entries(), data.entries(), data.valueBytes()));
        return client;
    }

    @Override
    public void close() {
        resources.close();
    }
}
