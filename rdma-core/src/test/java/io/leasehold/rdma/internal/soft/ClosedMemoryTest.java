package io.leasehold.rdma.internal.soft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import io.leasehold.rdma.AccessFlag;
import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.PostStatus;
import io.leasehold.rdma.SendBatch;
import io.leasehold.rdma.WorkCompletionStatus;
import io.leasehold.testsupport.Tier;
import java.lang.foreign.Arena;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.ValueLayout;
import java.util.EnumSet;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/// Memory whose arena was closed.
@Timeout(180)
final class ClosedMemoryTest {
    private static final long KEPT = 0x0102_0304_0506_0708L;

    /// More than malloc keeps: it is unmapped at once when its arena is closed.
    private static final int LARGE_BYTES = 40 << 20;
    private static final int ROUNDS = Tier.of(2, 8);

    /// Registered memory ought to outlive its region. If it does not, requests on the way fail, and the process lives.
    @ParameterizedTest
    @EnumSource(Link.class)
    void memoryThatIsClosedUnderARequestFailsIt(Link link) throws InterruptedException {
        for (int round = 0; round < ROUNDS; round++) {
            boolean remote = round % 2 == 0;
            try (Pair pair = new Pair(DeviceOptions.soft().withLinks(link), LARGE_BYTES)) {
                Pair.Side side = remote ? pair.server : pair.client;
                Arena arena = Arena.ofShared();
                MemoryRegion closing = side.domain.register(arena.allocate(LARGE_BYTES, 64), EnumSet.allOf(AccessFlag.class));
                MemoryRegion from = remote ? pair.client.region : closing;
                MemoryRegion to = remote ? closing : pair.server.region;
                Thread closer = Thread.ofPlatform().start(() -> {
                    // When the first bytes have come.
                    while (from.memory().get(ValueLayout.JAVA_BYTE, 0) == 0) {
                        Thread.onSpinWait();
                    }
                    arena.close();
                });
                to.memory().set(ValueLayout.JAVA_BYTE, 0, (byte) 1);
                SendBatch batch = pair.client.queuePair.newSendBatch();
                WorkCompletionStatus status = WorkCompletionStatus.SUCCESS;
                while (status == WorkCompletionStatus.SUCCESS) {
                    batch.read(1, from, 0, LARGE_BYTES, to.address(), to.remoteKey());
                    // A local range that is gone is refused at once.
                    status = batch.post() == PostStatus.POSTED ? pair.client.next().status() : WorkCompletionStatus.LOC_PROT_ERR;
                }
                assertThat(status).isEqualTo(remote ? WorkCompletionStatus.REM_ACCESS_ERR : WorkCompletionStatus.LOC_PROT_ERR);
                closer.join();
                closing.close();
            }
        }
    }

    /// The place in the builder still has where the request before it went: that must not be written to again.
    @ParameterizedTest
    @EnumSource(Link.class)
    void anInlinePayloadThatIsGoneWasNeverAdded(Link link) throws InterruptedException {
        try (Pair pair = new Pair(DeviceOptions.soft().withLinks(link), 4096); Arena arena = Arena.ofShared()) {
            MemorySegment remote = pair.server.region.memory();
            MemorySegment payload = arena.allocate(8);
            SendBatch batch = pair.client.queuePair.newSendBatch();
            long address = pair.server.region.address();
            int key = pair.server.region.remoteKey();
            assertThat(batch.writeInline(1, payload, 0, 8, address, key).post()).isEqualTo(PostStatus.POSTED);
            assertThat(pair.client.next().succeeded()).isTrue();
            remote.set(ValueLayout.JAVA_LONG, 0, KEPT);
            MemorySegment gone;
            try (Arena closed = Arena.ofShared()) {
                gone = closed.allocate(8);
            }
            assertThatIllegalStateException().isThrownBy(() -> batch.writeInline(2, gone, 0, 8, address + 8, key));
            assertThatIllegalStateException().isThrownBy(() -> batch.sendInline(3, gone, 0, 8));
            assertThat(batch.size()).isZero();
            assertThat(batch.writeInline(4, payload, 0, 8, address + 16, key).post()).isEqualTo(PostStatus.POSTED);
            assertThat(pair.client.next().id()).isEqualTo(4);
            assertThat(remote.get(ValueLayout.JAVA_LONG, 0)).isEqualTo(KEPT);
        }
    }
}
