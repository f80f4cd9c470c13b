package io.leasehold.checks;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.leasehold.lease.AccessPolicy;
import io.leasehold.lease.AccessRight;
import io.leasehold.lease.Lease;
import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NamedMemory;
import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Placement;
import io.leasehold.lease.RemoteAddress;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Codec;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.testsupport.Tier;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/// Runs a released and a current client together, on released and on current nodes.
// An interrupt does not end a read from a child process, so the timeout needs a thread of its own.
@Timeout(value = 180, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class CrossVersionTest {
    @TempDir
    static Path releasedClient;

    @BeforeAll
    static void compileReleasedClient() throws IOException {
        ReleasedClient.compile(releasedClient);
    }

    static Stream<Arguments> deployments() {
        Stream<Arguments> uniform = Stream.of(Link.TCP, Link.SHARED_MEMORY).flatMap(link -> Stream.of(Nodes.Version.values())
                .flatMap(version -> Stream.of(arguments(link, List.of(version)), arguments(link, List.of(version, version)))));
        Stream<Arguments> few = Stream.of(arguments(Link.TCP, List.of(Nodes.Version.RELEASED)),
                arguments(Link.SHARED_MEMORY, List.of(Nodes.Version.CURRENT)));
        return Stream.concat(Tier.of(few, uniform), Stream.of(arguments(Link.TCP, List.of(Nodes.Version.RELEASED, Nodes.Version.CURRENT))));
    }

    @ParameterizedTest(name = "over {0} with nodes {1}")
    @MethodSource("deployments")
    void eachClientWorksWithTheDataOfTheOther(Link link, List<Nodes.Version> versions) throws Exception {
        try (Nodes nodes = Nodes.start(versions);
                ReleasedClient released = new ReleasedClient(releasedClient, link, nodes.addresses());
                Client current = new Client(link, nodes.addresses())) {
            released.run(Client.Step.STORE);
            current.run(Client.Step.READ_AND_CHANGE);
            released.run(Client.Step.READ_CHANGED);
            current.run(Client.Step.DESTROY);
            current.run(Client.Step.FIND_NOTHING);

            current.run(Client.Step.STORE);
            released.run(Client.Step.READ_AND_CHANGE);
            current.run(Client.Step.READ_CHANGED);
            released.run(Client.Step.DESTROY);
            released.run(Client.Step.FIND_NOTHING);

            released.begin(Client.Step.CONTEND);
            current.run(Client.Step.CONTEND);
            released.await(Client.Step.CONTEND);
            released.run(Client.Step.COUNT);
            current.run(Client.Step.COUNT);
        }
    }

    @Test
    void aCurrentClientChecksIdentityItself_atAReleasedNode() throws Exception {
        try (Nodes nodes = Nodes.start(List.of(Nodes.Version.RELEASED)); Client client = new Client(Link.TCP, nodes.addresses())) {
            Session session = client.session();
            NamedMemory page = session.openOrCreate("page", 4096);
            RemoteHashMap<Integer, Integer> stale = RemoteHashMap.open(session, "stock", Codec.INT, Codec.INT);
            stale.put(1, 1);
            RemoteHashMap.destroy(session, "stock");
            session.freeNamed("page");
            session.openOrCreate("other page", 4096);
            RemoteHashMap<Integer, Integer> successor = RemoteHashMap.open(session, "stock", Codec.INT, Codec.INT);
            successor.put(1, 2);

            assertThatThrownBy(() -> stale.remove(1)).isInstanceOf(NoSuchNameException.class);
            assertThatThrownBy(() -> session.acquireWrite(page, Duration.ofSeconds(1))).isInstanceOf(NoSuchNameException.class);
            assertThat(successor).isEqualTo(Map.of(1, 2));
        }
    }

    @Test
    @Tag("long")
    void newerLeaseOperationsFallBackOrFailClearly_atAReleasedNode() throws Exception {
        Duration term = Duration.ofSeconds(30);
        try (Nodes nodes = Nodes.start(List.of(Nodes.Version.RELEASED)); Client client = new Client(Link.TCP, nodes.addresses())) {
            Session session = client.session();
            Lease lease = session.allocateLeased(16, term);
            lease.fetchAndAdd(0, 7);
            lease.copyTo(0, lease, 8, 8);
            assertThatThrownBy(() -> lease.upgrade(term)).isInstanceOf(UnsupportedOperationException.class);
            assertThatThrownBy(() -> session.allocate(8, Placement.anywhere(), "pages")).isInstanceOf(UnsupportedOperationException.class);

            RemoteAddress moved = session.resize(lease.address(), 4096);

            assertThat(session.acquireWrite(moved, 4096, term).fetchAndAdd(8, 0)).isEqualTo(7);
            assertThat(session.report().memory().sessionBytes()).isEqualTo(4096);
        }
    }

    @Test
    void aReleasedClientWithoutWriteReads_andRemovesNothing() throws Exception {
        AccessPolicy policy = (principal, _, rights) -> principal.equals("owner") || !rights.contains(AccessRight.WRITE);
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20).withPolicy(policy));
                Session owner = Session.connect(node.address(), SessionOptions.defaults().withPrincipal("owner"));
                RemoteHashMap<Integer, Integer> map = RemoteHashMap.open(owner, "stock", Codec.INT, Codec.INT);
                ReleasedClient released = new ReleasedClient(releasedClient, Link.TCP, List.of(node.address()))) {
            map.put(1, 2);

            released.run(Client.Step.READ_WITHOUT_WRITE);

            assertThat(map.get(1)).isEqualTo(2);
        }
    }
}
