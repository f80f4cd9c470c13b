package io.leasehold.structures;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Cluster;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/// One node or a cluster in this JVM, and the sessions that a test connects to it.
final class Deployment implements AutoCloseable {
    static final String WRITER = "writer";
    /// The policy gives this principal READ alone.
    static final String READER = "reader";
    /// The policy gives this principal everything but WRITE.
    static final String NO_WRITE = "no-write";
    static final AccessPolicy POLICY = (principal, _, rights) -> switch (principal) {
        case READER -> rights.equals(Set.of(AccessRight.READ));
        case NO_WRITE -> !rights.contains(AccessRight.WRITE);
        default -> true;
    };

    private final List<MemoryNode> nodes;
    private final Cluster cluster;
    private final Link link;
    private final List<Session> sessions = new ArrayList<>();

    Deployment(int nodeCount, Link link) {
        this(nodeCount, link, NodeOptions.ofMemory(32 << 20).withPolicy(POLICY));
    }

    Deployment(int nodeCount, Link link, NodeOptions options) {
        this.link = link;
        nodes = IntStream.range(0, nodeCount).mapToObj(number -> MemoryNode.start(options.withNode(number))).toList();
        cluster = Cluster.of(nodes.stream().map(MemoryNode::address).toList());
    }

    Session connect(String principal) {
        SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(link)).withPrincipal(principal);
        sessions.add(nodes.size() == 1 ? Session.connect(nodes.getFirst().address(), options) : Session.connect(cluster, options));
        return sessions.getLast();
    }

    Cluster cluster() {
        return cluster;
    }

    long sessionsBegun() {
        return nodes.stream().mapToLong(node -> node.report().activity().sessionsBegun()).sum();
    }

    /// One node over each link between processes, and a cluster.
    static Stream<Arguments> shapes() {
        return Stream.of(Arguments.of(1, Link.SHARED_MEMORY), Arguments.of(1, Link.TCP), Arguments.of(3, Link.TCP));
    }

    int leases() {
        return nodes.stream().mapToInt(node -> node.counts().leases()).sum();
    }

    int sessionsAtNodes() {
        return nodes.stream().mapToInt(node -> node.counts().sessions()).sum();
    }

    long roundTrips() {
        return sessions.stream().flatMap(session -> session.nodes().stream().map(session::on)).mapToLong(Session::roundTrips).sum();
    }

    /// Takes so much of a node's memory that a queue which grows leaves it.
    static void fillHalf(Session session, int node) {
        session.on(node).allocate(session.on(node).usage().getFirst().memoryBytes() / 2);
    }

    long heapBytes() {
        return nodes.stream().mapToLong(node -> node.counts().heapBytes()).sum();
    }

    @Override
    public void close() {
        sessions.forEach(Session::close);
        cluster.close();
        nodes.forEach(MemoryNode::close);
    }
}
