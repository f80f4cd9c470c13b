package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.testkit.Await;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class SparePairsTest {
    private static final Duration LONG = Duration.ofSeconds(60);

    @Test
    void overTcpOnlyABusySessionHasSpareQueuePairs() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(1 << 20));
                RdmaDevice device = RdmaDevice.open(DeviceOptions.soft().withLinks(Link.TCP));
                Session session = Session.connect(device, node.address(), SessionOptions.defaults());
                Lease lease = session.allocateLeased(Long.BYTES, Duration.ofSeconds(30))) {
            long before = session.roundTrips();
            Await.until(LONG, "three heartbeats have gone", () -> session.roundTrips() >= before + 3);
            assertThat(device.resources().queuePairs()).isEqualTo(2);

            while (device.resources().queuePairs() < 4) {
                lease.fetchAndAdd(0, 1);
            }
        }
    }
}
