package io.leasehold.replication;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.NoSuchNameException;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Codec;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteHashMap;
import io.leasehold.structures.internal.client.cluster.Peers;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Ports;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Two durable clusters get each other's addresses.
@Timeout(300)
@Tag("system")
final class ReusedAddressTest {

    @TempDir
    Path root;

    private static RemoteHashMap<Integer, String> stock(Leasehold client, int replicas) {
        return client.map("stock", Codec.INT, Codec.UTF_8).timeout(LONG).replicas(replicas).open();
    }

    @Test
    void clientsAndMembersTakeAStrangerAtAMembersAddressForDown() {
        try (TestCluster live = TestCluster.durable(root.resolve("live"), 3).startAll();
                TestCluster test = TestCluster.durable(root.resolve("test"), 1)) {
            stock(live.connect(), 3).put(0, "live");
            Replicas.awaitInSync(live.connect(), 1, 0, 1, 2);
            IntStream.range(0, 3).forEach(live::stop);
            test.node(0).moveTo(live.node(0).port());
            test.start(0);
            RemoteHashMap<Integer, String> foreign = stock(test.connect(), 1);
            foreign.put(0, "test");

            // The first one hears only from the stranger.
            live.start(1);
            live.start(2);
            for (int program = 1; program <= 6; program++) {
                RemoteHashMap<Integer, String> own = live.connect().map("stock", Codec.INT, Codec.UTF_8).timeout(LONG).open();
                assertThat(own.get(0)).isEqualTo("live");
                own.set(program, "live");
            }
            assertThat(foreign).isEqualTo(Map.of(0, "test"));
        }
    }

    @Test
    void aFounderAtAMembersAddressTakesNoLogFromThatMembersLeader() {
        try (TestCluster live = TestCluster.durable(root.resolve("live"), 3).startAll();
                TestCluster test = TestCluster.durable(root.resolve("test"), 1)) {
            RemoteHashMap<Integer, String> own = stock(live.connect(), 3);
            live.stop(0);
            own.put(0, "live");
            test.node(0).moveTo(live.node(0).port());
            List<String> founders = List.of(test.addresses().getFirst(), test.reserve(), test.reserve());
            // Node 1 responds to node 0 but cannot reach it, so node 0 runs Raft alone and without an id.
            test.node(1).start(List.of("127.0.0.1:" + Ports.unused(), founders.get(1), founders.get(2)));
            test.start(0);
            try (Session session = Session.connect(founders.getFirst(), SessionOptions.defaults())) {
                Peers peers = Replicas.raw(session).peers();
                Await.until(LONG, "node 0 runs its replica", () -> !peers.describe(0, LONG).orElseThrow().replicas().isEmpty());
                // The other cluster's leader tries again each second.
                assertThat(Await.holdsWithin(Duration.ofSeconds(3), () -> peers.describe(0, LONG)
                        .filter(status -> status.replicas().getFirst().leader() < 0 && status.cluster() == 0).isEmpty())).isFalse();
            }

            test.start(2);
            assertThat(stock(test.connect(), 3)).isEmpty();
            assertThat(own.get(0)).isEqualTo("live");
        }
    }

    @Test
    void aHandleIsToldWhenANewClusterHasReplacedItsOwn() {
        try (TestCluster first = TestCluster.durable(root.resolve("first"), 1).startAll();
                TestCluster next = TestCluster.durable(root.resolve("next"), 1)) {
            Leasehold client = first.connect();
            RemoteHashMap<Integer, String> old = stock(client, 1);
            old.put(0, "first");
            first.stop(0);
            next.node(0).moveTo(first.node(0).port());
            next.start(0);

            RemoteHashMap<Integer, String> later = stock(client, 1);
            assertThatThrownBy(() -> old.put(0, "stray")).isInstanceOf(NoSuchNameException.class);
            assertThat(later).isEmpty();
        }
    }
}
