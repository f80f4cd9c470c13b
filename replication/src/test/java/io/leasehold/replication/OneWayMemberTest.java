package io.leasehold.replication;

import static io.leasehold.replication.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.NodeSettings;
import io.leasehold.rdma.Link;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.structures.RemoteAtomicLong;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// All can call node 0, but it reaches the other members only through relays, which fail.
@Timeout(300)
final class OneWayMemberTest {
    private static final int GROUP = 1;

    @Test
    void itGetsNoGroupBackUntilItCanCallOut_andSaysWhy(@TempDir Path root) throws IOException {
        NodeOptions options = NodeOptions.ofMemory(64 << 20);
        NodeSettings settings = NodeSettings.builder().electionTimeout(Duration.ofSeconds(1)).build();
        try (TestCluster cluster = new TestCluster(root, 0, options.withDevice(options.device().withLinks(Link.LOCAL, Link.TCP)),
                _ -> settings)) {
            List<String> direct = List.of(cluster.reserve(), cluster.reserve(), cluster.reserve());
            try (Relay one = new Relay(cluster.options(1).device().port()); Relay two = new Relay(cluster.options(2).device().port())) {
                // Each states its relay as its own address, so node 0 knows no other way.
                cluster.start(0, List.of(direct.get(0), one.address(), two.address()), InstantSource.system());
                cluster.start(1, List.of(direct.get(0), one.address(), direct.get(2)), InstantSource.system());
                cluster.start(2, List.of(direct.get(0), direct.get(1), two.address()), InstantSource.system());
                Leasehold client = cluster.connect();
                RemoteAtomicLong counter = client.counter("orders").timeout(LONG).replicasOn(0, 1, 2).open();
                counter.incrementAndGet();
                Await.until(LONG, "node 0 leads", () -> TestCluster.leader(client, GROUP) == 0);

                List.of(one, two).forEach(Relay::hold);
                counter.incrementAndGet();
                long term = TestCluster.replicas(client, GROUP).get(TestCluster.leader(client, GROUP)).term();
                // The others would have handed the group back by the time node 0 finds itself sick.
                Await.until(LONG, "node 0 says why it is sick", () -> counter.incrementAndGet() > 0
                        && client.members().health(0).orElseThrow().troubles().toString().contains("do not respond to its own calls"));
                // A failed hand-over takes two terms, and a busy machine may cost one.
                assertThat(TestCluster.replicas(client, GROUP).values()).map(Members.Replica::term).allMatch(now -> now < term + 2);

                List.of(one, two).forEach(Relay::restore);
                Await.until(LONG, "node 0 is well", () -> client.members().health(0).orElseThrow().troubles().isEmpty());
            }
        }
    }
}
