package io.leasehold.rdma.internal.soft;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.Listener;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.WorkCompletionStatus;
import io.leasehold.rdma.internal.stream.SoftwareDevice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class SoftwareDeviceTest {
    private static final DeviceOptions TCP = DeviceOptions.soft().withLinks(Link.TCP);

    @Test
    void anEventLoopAcknowledgesASendThatGetsNoReply() throws InterruptedException {
        // With such timeouts no ping carries the acknowledgement in time.
        Duration hour = Duration.ofHours(1);
        try (Pair.Side client = new Pair.Side(TCP, 64, options -> options.withTimeouts(hour, hour));
                Pair.Side server = new Pair.Side(TCP, 64, options -> options.withTimeouts(hour, hour));
                Listener listener = server.device.listen(request -> request.accept(server.queuePair, new byte[0]))) {
            ((SoftwareDevice) server.device).shareThread(server.queuePair, 0);
            client.queuePair.connect(listener.address(), new byte[0], Duration.ofSeconds(30));
            for (int i = 0; i < 40; i++) {
                server.queuePair.postReceive(i, server.region, 0, 64);
                client.queuePair.newSendBatch().send(i, client.region, 0, 8).post();

                assertThat(client.next().status()).isEqualTo(WorkCompletionStatus.SUCCESS);
            }
        }
    }

    @Test
    void sparseMemoryIsZero_alsoWhereOtherMemoryWasBefore() {
        try (RdmaDevice device = RdmaDevice.open(TCP)) {
            for (int i = 0; i < 10; i++) {
                try (Arena arena = Arena.ofShared()) {
                    MemorySegment memory = ((SoftwareDevice) device).allocateSparse(4096, arena);

                    assertThat(memory.toArray(ValueLayout.JAVA_LONG)).hasSize(512).containsOnly(0);
                    memory.fill((byte) 1);
                }
            }
        }
    }
}
