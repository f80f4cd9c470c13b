package io.leasehold.rdma.internal.soft;

import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Hostility;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.Listener;
import io.leasehold.rdma.QueuePair;
import io.leasehold.rdma.QueuePairOptions;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.WorkCompletionStatus;
import io.leasehold.rdma.internal.stream.SoftwareDevice;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
final class SoftwareDeviceTest {
    private static final DeviceOptions TCP = DeviceOptions.soft().withLinks(Link.TCP);
    private static final DeviceOptions SHARED = DeviceOptions.soft().withLinks(Link.SHARED_MEMORY);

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
    void aHeldAcknowledgementLeavesThoughNothingFollows() throws InterruptedException {
        Duration hour = Duration.ofHours(1);
        try (Pair.Side client = new Pair.Side(SHARED, 64, options -> options.withTimeouts(hour, hour));
                Pair.Side server = new Pair.Side(SHARED, 64, options -> options.withTimeouts(hour, hour));
                Listener listener = server.device.listen(request -> request.accept(server.queuePair, new byte[0]))) {
            ((SoftwareDevice) server.device).shareThread(server.queuePair, 0);
            ((SoftwareDevice) server.device).holdAcknowledgements(server.queuePair);
            client.queuePair.connect(listener.address(), new byte[0], Duration.ofSeconds(30));
            for (int i = 0; i < 40; i++) {
                server.queuePair.postReceive(i, server.region, 0, 64);
                client.queuePair.newSendBatch().send(i, client.region, 0, 8).post();

                assertThat(client.next().status()).isEqualTo(WorkCompletionStatus.SUCCESS);
            }
        }
    }

    @Test
    void theRingsOfAGroupAreServedWhicheverOfThemEnds() throws InterruptedException {
        try (Pair.Side server = new Pair.Side(SHARED, 64, options -> options);
                Listener listener = server.device.listen(request -> {
                    QueuePair accepted = server.domain.createQueuePair(QueuePairOptions.of(server.completions, server.completions));
                    ((SoftwareDevice) server.device).shareThread(accepted, 0);
                    request.accept(accepted, new byte[0]);
                })) {
            ArrayDeque<Pair.Side> clients = new ArrayDeque<>();
            for (int i = 0; i < 4; i++) {
                clients.add(new Pair.Side(SHARED, 64, options -> options));
                clients.getLast().queuePair.connect(listener.address(), new byte[0], Duration.ofSeconds(30));
            }
            for (; !clients.isEmpty(); clients.removeFirst().close()) {
                for (int i = 0; i < 200; i++) {
                    for (Pair.Side client : clients) {
                        client.queuePair.newSendBatch().read(i, client.region, 0, 8, server.region.address(), server.region.remoteKey())
                                .post();

                        assertThat(client.next().status()).isEqualTo(WorkCompletionStatus.SUCCESS);
                    }
                }
            }
            server.device.close();
        }
    }

    @Test
    void aHandlerMayWaitForACompletionThatAHostileDeviceHoldsBack() throws Exception {
        DeviceOptions holdsAll = DeviceOptions.soft().withLinks(Link.LOCAL).withHostility(new Hostility(1, 0, 0, 100, 1, 0));
        try (Pair pair = new Pair(holdsAll, 64)) {
            Pair.Side client = pair.client;
            CompletableFuture<Boolean> sawSecond = new CompletableFuture<>();
            client.completions.onCompletion(() -> {
                try {
                    if (client.completions.poll(client.completion)) {
                        client.queuePair.newSendBatch().read(2, client.region, 0, 8, pair.server.region.address(),
                                pair.server.region.remoteKey()).post();
                        sawSecond.complete(client.next().id() == 2);
                    }
                } catch (InterruptedException | AssertionError e) {
                    sawSecond.completeExceptionally(e);
                }
            });
            client.queuePair.newSendBatch().read(1, client.region, 0, 8, pair.server.region.address(), pair.server.region.remoteKey())
                    .post();

            assertThat(sawSecond.get()).isTrue();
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
