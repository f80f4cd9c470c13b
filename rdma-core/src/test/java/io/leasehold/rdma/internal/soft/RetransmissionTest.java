package io.leasehold.rdma.internal.soft;

import static io.leasehold.rdma.WorkCompletionStatus.REM_ACCESS_ERR;
import static io.leasehold.rdma.WorkCompletionStatus.SUCCESS;
import static java.lang.foreign.ValueLayout.JAVA_LONG;
import static org.assertj.core.api.Assertions.assertThat;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.Hostility;
import io.leasehold.rdma.Link;
import io.leasehold.rdma.MemoryRegion;
import io.leasehold.rdma.SendBatch;
import io.leasehold.rdma.WorkCompletionStatus;
import java.lang.foreign.ValueLayout;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// The hostile fabric replays READs as a device does, and each link reports how much of a WRITE it checks at once.
@Timeout(60)
final class RetransmissionTest {
    private static final DeviceOptions LOSSY = DeviceOptions.soft().withLinks(Link.LOCAL).withHostility(new Hostility(1, 0, 1, 100, 0, 0));

    @ParameterizedTest
    @CsvSource({"false, 1", "true, 0"})
    void aReplayedReadSeesALaterAtomic_unlessThatWaits(boolean waits, long seen) throws InterruptedException {
        try (Pair pair = new Pair(LOSSY, 64)) {
            readThenAdd(pair, waits, false);
            assertThat(List.of(pair.client.next().status(), pair.client.next().status())).containsOnly(SUCCESS);
            assertThat(pair.client.region.memory().get(JAVA_LONG, 0)).isEqualTo(seen);
            assertThat(pair.server.region.memory().get(JAVA_LONG, 0)).isEqualTo(1);
        }
    }

    @ParameterizedTest
    @CsvSource({"false, RETRY_EXC_ERR, 1", "true, WR_FLUSH_ERR, 0"})
    void aReplayedReadIsRefused_whenItsKeyWasRevoked(boolean waits, WorkCompletionStatus ofAtomic, long sum) throws InterruptedException {
        try (Pair pair = new Pair(LOSSY, 64)) {
            readThenAdd(pair, waits, true);
            assertThat(List.of(pair.client.next().status(), pair.client.next().status())).containsExactly(REM_ACCESS_ERR, ofAtomic);
            assertThat(pair.server.region.memory().get(JAVA_LONG, 0)).isEqualTo(sum);
        }
    }

    private static void readThenAdd(Pair pair, boolean waits, boolean revokes) {
        MemoryRegion target = pair.server.region;
        // The send lock holds the retransmission back.
        ReentrantLock sendLock = ((SoftQueuePair) pair.client.queuePair).queues().sendLock();
        sendLock.lock();
        try {
            SendBatch batch = pair.client.queuePair.newSendBatch();
            batch.read(1, pair.client.region, 0, 8, target.address(), target.remoteKey()).post();
            batch.fetchAndAdd(2, pair.client.region, 8, target.address(), target.remoteKey(), 1);
            (waits ? batch.afterReads() : batch).post();
            if (revokes) {
                target.close();
            }
        } finally {
            sendLock.unlock();
        }
    }

    @ParameterizedTest
    @EnumSource(value = Link.class, names = {"SHARED_MEMORY", "TCP"})
    void aRefusedWriteIsWholeExactlyUpToTheReportedLength(Link link) throws InterruptedException {
        assertThat(refusedWriteChangesMemory(link, 0)).isFalse();
        assertThat(refusedWriteChangesMemory(link, 1)).isTrue();
    }

    /// Writes a range whose last byte lies outside the region.
    private static boolean refusedWriteChangesMemory(Link link, int extraBytes) throws InterruptedException {
        try (Pair pair = new Pair(DeviceOptions.soft().withLinks(link), 1 << 17)) {
            MemoryRegion target = pair.server.region;
            int length = pair.client.queuePair.maxWholeWriteBytes() + extraBytes;
            long offset = target.lengthBytes() - length + 1;
            pair.client.region.memory().fill((byte) 1);
            pair.client.queuePair.newSendBatch().write(1, pair.client.region, 0, length, target.address() + offset, target.remoteKey())
                    .post();
            assertThat(pair.client.next().status()).isEqualTo(REM_ACCESS_ERR);
            return target.memory().get(ValueLayout.JAVA_BYTE, offset) != 0;
        }
    }
}
