package io.leasehold.structures;

import io.leasehold.lease.MemoryNode;
import io.leasehold.lease.NodeOptions;
import io.leasehold.lease.Session;
import io.leasehold.lease.SessionOptions;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.testkit.WithRdmaDevice;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/// Handles outlive their sessions on the RDMA device of this machine.
@Tag("rdma")
@ExtendWith(WithRdmaDevice.class)
@Timeout(300)
final class VerbsReconnectingTest {
    private static final Duration LONG = Duration.ofSeconds(20);

    @Test
    void handlesGoOn_andApplyNothingTwice() throws InterruptedException {
        SessionOptions options = SessionOptions.defaults().withDevice(DeviceOptions.verbs()).withTimeouts(LONG, LONG);
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(16 << 20).withDevice(DeviceOptions.verbs()));
                Session session = Session.connect(node.address(), options)) {
            RemoteCacheTest.assertEvictsAndTells(session);
            ReconnectingTest.handlesGoOn(session);
            ReconnectingTest.countsThroughLostSessions(session, 3);
        }
    }
}
