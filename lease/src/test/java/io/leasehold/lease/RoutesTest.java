package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
final class RoutesTest {
    @Test
    void aSessionThatBeganAtTheRostersAddressGoesOnAtTheProgramsOwn() throws IOException {
        SessionOptions tcp = SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP));
        try (MemoryNode first = MemoryNode.start(NodeOptions.ofMemory(8 << 20));
                MemoryNode second = MemoryNode.start(NodeOptions.ofMemory(8 << 20).withNode(1));
                Relay named = new Relay(second.address().port()); Relay announced = new Relay(second.address().port())) {
            first.announce(1, 0, true, announced.address());
            named.cut();
            try (Session session = Session.connect(Cluster.parse("127.0.0.1:" + first.address().port() + "," + named.address()), tcp)) {
                Await.until(Duration.ofSeconds(30), "the roster leads to the node", () -> catchThrowable(() -> session.on(1)) == null);
                session.on(1).allocate(64);

                announced.cut();
                named.restore();
                session.on(1).whenEnded().join();

                assertThat(session.on(1).successor(Duration.ofSeconds(30)).allocate(64).node()).isOne();
            }
        }
    }
}
