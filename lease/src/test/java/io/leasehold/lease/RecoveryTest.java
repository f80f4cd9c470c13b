package io.leasehold.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.rdma.DeviceOptions;
import io.leasehold.rdma.RdmaDevice;
import io.leasehold.rdma.ResourceCounts;
import io.leasehold.testkit.Await;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/// What a session does before it goes on after a refused access, and what only later.
@Timeout(60)
final class RecoveryTest {
    private static final Duration TERM = Duration.ofSeconds(50);
    private static final Duration PATIENCE = Duration.ofSeconds(20);

    /// To close a queue pair takes as long as its threads need to end.
    @Test
    void nobodyWaitsUntilTheBrokenQueuePairIsClosed() {
        CountDownLatch wentOn = new CountDownLatch(1);
        AtomicLong closedAfter = new AtomicLong(-1);
        AtomicLong clock = new AtomicLong(System.nanoTime());
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(1 << 20)); RdmaDevice device = RdmaDevice.open(DeviceOptions.soft());
                Session session = Session.connect(WatchedDevice.of(device, (call, _) -> {
                    if (call.equals("QueuePair.close") && Thread.currentThread().getName().startsWith("leasehold-recovery")) {
                        // The first time: the session itself ends with a recovery.
                        closedAfter.compareAndSet(-1, await(wentOn) ? 1 : 0);
                    }
                }), node.address(), SessionOptions.defaults().withClock(clock::get))) {
            RemoteAddress memory = session.allocate(128);
            Lease other = session.acquireWrite(memory.plus(64), 64, TERM);
            for (int i = 0; i < 2; i++) {
                // Its end is not seen here, for the clock stands still.
                Lease forgotten = session.acquireWrite(memory, 64, Duration.ofMillis(1));
                Await.until(PATIENCE, "the node has ended it", () -> node.counts().leases() == 1);
                // Which of the two depends on whether the session has learned from the node by then that the lease has ended.
                assertThatThrownBy(() -> forgotten.write(0, new byte[8]))
                        .isInstanceOfAny(AccessDeniedException.class, LeaseExpiredException.class);
                other.write(0, new byte[8]);
            }
            wentOn.countDown();
            Await.until(PATIENCE, "a broken queue pair is closed", () -> closedAfter.get() >= 0);
            assertThat(session.counts().recoveries()).isBetween(1L, 2L);
        }
        assertThat(closedAfter).as("closed when the session had gone on").hasValue(1);
    }

    /// The broken queue pair is closed a moment after the recovery, and until then it uses what the session gives back at its end.
    @Test
    void nothingIsLeftOfASession_thatIsClosedRightAfterARecovery() {
        try (MemoryNode node = MemoryNode.start(NodeOptions.ofMemory(1 << 20)); RdmaDevice device = RdmaDevice.open(DeviceOptions.soft())) {
            try (Session session = Session.connect(device, node.address(), SessionOptions.defaults())) {
                Lease other = session.acquireWrite(session.allocate(64), 64, TERM);
                Lease forgotten = session.acquireWrite(session.openOrCreate("freed", 64).address(), 64, TERM);
                session.freeNamed("freed");
                assertThatThrownBy(() -> forgotten.write(0, new byte[8]))
                        .isInstanceOfAny(AccessDeniedException.class, LeaseExpiredException.class);
                other.write(0, new byte[8]);
            }
            Await.until(PATIENCE, "nothing is left", () -> device.resources().equals(ResourceCounts.NONE));
        }
    }

    private static boolean await(CountDownLatch latch) {
        try {
            return latch.await(PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (InterruptedException e) {
            return false;
        }
    }
}
