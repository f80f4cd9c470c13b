package io.leasehold.benchmarks.subject;

import io.leasehold.benchmarks.workload.ObjectWorkload;
import io.leasehold.benchmarks.workload.Quorum;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Codec;
import io.leasehold.structures.KeyOrder;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.ObjectBuilder;
import io.leasehold.structures.RemoteGraph;
import io.leasehold.structures.RemotePriorityQueue;
import io.leasehold.structures.RemoteSortedMap;
import java.time.Duration;
import java.util.Objects;
import java.util.stream.IntStream;

/// The structures of [ObjectWorkload] on three replicas, over TCP. The map is a sorted one, since only objects are scheduled.
public record LeaseholdObjects(RemoteSortedMap<Long, Long> map, RemoteGraph<Long> graph, RemotePriorityQueue<Long> votes)
        implements ObjectWorkload.Store {
    public static ObjectWorkload.Opener at(String nodes) {
        return () -> {
            Leasehold client = Leasehold.builder().nodes(nodes)
                    .options(SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP))).connect();
            return new LeaseholdObjects(open(client.sortedMap("map", KeyOrder.LONG, Codec.LONG)), open(client.graph("graph", Codec.LONG)),
                    open(client.priorityQueue("votes", Codec.LONG)));
        };
    }

    /// One node leads all three, as Redis's primary does.
    private static <H> H open(ObjectBuilder<H> builder) {
        return builder.timeout(Duration.ofMinutes(2)).replicasOn(IntStream.range(0, Quorum.MEMBERS).toArray()).open();
    }

    @Override
    public void put(long key, long value) {
        map.put(key, value);
    }

    @Override
    public long get(long key) {
        return Objects.requireNonNull(map.get(key));
    }

    @Override
    public void addEdge(long one, long other) {
        graph.addEdge(one, other);
    }

    @Override
    public long degree(long vertex) {
        return graph.degree(vertex);
    }

    @Override
    public void vote(long article, boolean isFor) {
        long _ = isFor ? votes.raise(article, 1) : votes.lower(article, 1);
    }

    @Override
    public int top() {
        return votes.top(ObjectWorkload.TOP).size();
    }
}
