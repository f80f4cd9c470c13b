package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.NodeOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/// Members without TCP have no streams, like those on a card.
@Timeout(120)
final class SessionsBetweenMembersTest {

    @Test
    @Tag("long")
    void theyReplicateThroughSessions_andOutliveARestart(@TempDir Path root) {
        NodeOptions options = NodeOptions.ofMemory(32 << 20).withDevice(DeviceOptions.soft().withLinks(Link.LOCAL, Link.SHARED_MEMORY));
        try (TestCluster cluster = TestCluster.durable(root, 2).options(_ -> options).startAll()) {
            var counter = cluster.connect().counter("ids").timeout(TestCluster.LONG).replicas(2).open();
            counter.set(7);

            cluster.stop(0);
            cluster.start(0);

            assertThat(counter.incrementAndGet()).isEqualTo(8);
        }
    }
}
