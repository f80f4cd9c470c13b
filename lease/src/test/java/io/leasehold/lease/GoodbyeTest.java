package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.lease.internal.client.control.ControlCall;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.testkit.Await;
import io.leasehold.testsupport.Relay;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

final class GoodbyeTest {
    private static final Duration HOUR = Duration.ofHours(1);

    @Test
    @Timeout(60)
    void closeDoesNotWaitForAResponseOnABrokenConnection() throws Exception {
        NodeOptions options = NodeOptions.ofMemory(1 << 20);
        try (MemoryNode node = MemoryNode.start(options.withDevice(options.device().withAddress("127.0.0.1", 0)));
                Relay relay = new Relay(node.address().port())) {
            Session session = Session.connect(relay.address(),
                    SessionOptions.defaults().withDevice(DeviceOptions.soft().withLinks(Link.TCP)).withTimeouts(HOUR, HOUR));
            relay.hold();
            Thread closer = Thread.ofPlatform().daemon().start(session::close);
            Await.until(HOUR, "the goodbye", () -> LockSupport.getBlocker(closer) instanceof ControlCall || !closer.isAlive());

            relay.cut();

            closer.join();
            assertThat(session.isOpen()).isFalse();
        }
    }
}
