package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.MemcachedConf;
import io.leasehold.rdma.Rendezvous;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Memcached;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(60)
final class DiscoveryTest {
    private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();

    private static MemoryNode node(int number) {
        NodeOptions options = NodeOptions.ofMemory(16 << 20).withNode(number);
        return MemoryNode.start(options.withDevice(options.device().withAddress("127.0.0.1", 0)));
    }

    private static String hostPort(MemoryNode node) {
        return "127.0.0.1:" + node.address().port();
    }

    private static void assertReaches(Cluster cluster, MemoryNode node) {
        try (cluster; Session session = Session.connect(cluster, SessionOptions.defaults())) {
            assertThat(session.on(node.number()).epoch()).isEqualTo(node.epoch());
        }
    }

    @Test
    void hostAndPortReachANode(@TempDir Path folder) throws IOException {
        try (MemoryNode first = node(0); MemoryNode second = node(1);
                Session session = Session.connect(hostPort(first), SessionOptions.defaults())) {
            assertThat(session.epoch()).isEqualTo(first.epoch());
            assertReaches(Cluster.parse(hostPort(first) + ", " + hostPort(second)), second);
            Path file = Files.writeString(folder.resolve("conf"), hostPort(first) + " memory\n" + hostPort(second) + " memory\n");
            assertReaches(Discovery.read(file).open("c", FOREVER), second);
        }
    }

    @Test
    @Tag("system")
    void aSingleAddressWithoutARoleIsAMemcached(@TempDir Path folder) throws IOException {
        try (Memcached server = Memcached.start(); MemoryNode node = node(0);
                Rendezvous registry = Rendezvous.memcached(new MemcachedConf(server.host(), server.port()), "c", FOREVER);
                Membership _ = node.join(registry, Membership.PERIOD)) {
            Path file = Files.writeString(folder.resolve("conf"), new MemcachedConf(server.host(), server.port()).toString());
            assertReaches(Discovery.read(file).open("c", FOREVER), node);
        }
    }

    @Test
    void severalAddressesNeedRoles(@TempDir Path folder) throws IOException {
        Path file = Files.writeString(folder.resolve("conf"), "a:1\nb:1\n");
        assertThatThrownBy(() -> Discovery.read(file)).hasMessageContainingAll(file + ", line 1", "role");
    }

    @ParameterizedTest
    @ValueSource(strings = {"", " , ", "a:1,soft:a:1"})
    void aListNamesEachNodeOnce(String nodes) {
        assertThatThrownBy(() -> Cluster.parse(nodes)).hasMessageContaining("each node once");
    }

    @Test
    void anUnlimitedWaitForNodesEndsWhenTheClusterCloses() {
        try (Rendezvous registry = Rendezvous.embedded("without nodes")) {
            Cluster cluster = Cluster.watch(registry);
            FutureTask<List<ClusterMember>> waiting = new FutureTask<>(() -> cluster.await(1, FOREVER));
            try (cluster) {
                assertThatThrownBy(() -> cluster.await(1, FOREVER.negated())).isInstanceOf(NodeUnavailableException.class);
                Thread waiter = Thread.ofPlatform().daemon().start(waiting);
                Await.until(Duration.ofSeconds(30), "the thread waits", () -> waiter.getState() == Thread.State.TIMED_WAITING);
            }
            assertThatThrownBy(waiting::get).hasCauseInstanceOf(NodeUnavailableException.class);
        }
    }
}
