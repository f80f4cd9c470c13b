package io.leasehold.tools;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.Link;
import io.leasehold.rig.TestCluster;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class SlowNodeStatusTest {
    /// Connecting takes more than ten round trips.
    @Test
    void statusWaitsForANodeWhoseEveryResponseIsInTime() throws IOException {
        try (TestCluster cluster = TestCluster.inMemory(1).options(usual -> usual.withDevice(usual.device().withLinks(Link.TCP)))
                .startAll(); Relay slow = new Relay(cluster.node(0).port(), Duration.ofMillis(100))) {
            assertThat(Shell.execute("status", "--node", slow.address(), "--timeout", "2").out()).contains("32 MiB");
        }
    }
}
