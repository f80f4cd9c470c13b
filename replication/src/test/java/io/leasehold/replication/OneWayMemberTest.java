package io.leasehold.replication;

import static io.leasehold.rig.TestCluster.LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.Replicas;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.Members;
import io.leasehold.structures.RemoteAtomicLong;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// All can call node 0, but it reaches the other members only through relays, which fail.
@Timeout(300)
@Tag("system")
final class OneWayMemberTest {
    private static final int GROUP = 1;

    @Test
    void itGetsNoGroupBackUntilItCanCallOut_andSaysWhy(@TempDir Path root) throws IOException {
        NodeOptions options = NodeOptions.ofMemory(64 << 20);
        try (TestCluster cluster = TestCluster.durable(root, 3).settings(usual -> usual.electionTimeout(Duration.ofSeconds(1)))
                .options(_ -> options.withDevice(options.device().withLinks(Link.LOCAL, Link.TCP)))) {
            List<String> direct = cluster.addresses();
            try (Relay one = new Relay(cluster.node(1).port()); Relay two = new Relay(cluster.node(2).port())) {
                // Each states its relay as its own address, so node 0 knows no other way.
                cluster.node(0).start(List.of(direct.get(0), one.address(), two.address()));
                cluster.node(1).start(List.of(direct.get(0), one.address(), direct.get(2)));
                cluster.node(2).start(List.of(direct.get(0), direct.get(1), two.address()));
                Leasehold client = cluster.connect();
                RemoteAtomicLong counter = client.counter("orders").timeout(LONG).replicasOn(0, 1, 2).open();
                counter.incrementAndGet();
                Await.until(LONG, "node 0 leads", () -> Replicas.leader(client, GROUP) == 0);

                List.of(one, two).forEach(Relay::hold);
                counter.incrementAndGet();
                long term = Replicas.of(client.members().list(), GROUP).get(Replicas.leader(client, GROUP)).term();
                // The others would have handed the group back by the time node 0 finds itself sick.
                Await.until(LONG, "node 0 says why it is sick", () -> counter.incrementAndGet() > 0
                        && client.members().health(0).orElseThrow().troubles().toString().contains("do not respond to its own calls"));
                // A failed hand-over takes two terms, and a busy machine may cost one.
                assertThat(Replicas.of(client.members().list(), GROUP).values()).map(Members.Replica::term).allMatch(now -> now < term + 2);

                List.of(one, two).forEach(Relay::restore);
                Await.until(LONG, "node 0 is well", () -> client.members().health(0).orElseThrow().troubles().isEmpty());
            }
        }
    }
}
