package io.leasehold.structures;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.NameEntry;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.internal.names.ReservedNames;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;

/// The clusters and principals that many tests of structures use.
final class Clusters {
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

    private Clusters() {
    }

    /// One node over each link between processes, and a cluster.
    static Stream<Arguments> shapes() {
        return Stream.of(Arguments.of(1, Link.SHARED_MEMORY), Arguments.of(1, Link.TCP), Arguments.of(3, Link.TCP));
    }

    static TestCluster start(int nodes, Link link) {
        return start(nodes, link, NodeOptions.ofMemory(32 << 20).withPolicy(POLICY));
    }

    static TestCluster start(int nodes, Link link, NodeOptions options) {
        return TestCluster.inMemory(nodes).over(link).options(_ -> options).startAll();
    }

    /// Takes so much of a node's memory that a queue which grows leaves it.
    static void fillHalf(Session session, int node) {
        session.on(node).allocate(session.on(node).usage().getFirst().memoryBytes() / 2);
    }

    static long sessionsBegun(TestCluster cluster) {
        return cluster.started().stream().mapToLong(node -> node.embedded().report().activity().sessionsBegun()).sum();
    }

    /// How many partitions each running node has, strays included.
    static List<Long> partitions(TestCluster cluster) {
        return cluster.started().stream().map(node -> cluster.client(node.number()).session().names().stream().map(NameEntry::name)
                .filter(name -> ReservedNames.ownerOf(name).isPresent() && ReservedNames.idOf(name) != 0).count()).toList();
    }
}
