package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.DurableNode;
import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.MemoryNode;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteLock;
import io.leasehold.testsupport.Ports;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The renewal of a lock lasts exactly as long as its hold.
@Timeout(120)
@SuppressWarnings("LockNotBeforeTry") // Closing the client releases what a failed check leaves held.
final class LockRenewalTest {
    private final String address = "127.0.0.1:" + Ports.unused();

    @TempDir
    Path directory;

    private AutoCloseable startNode(boolean isDurable) {
        return isDurable ? DurableNode.start(BusyApplication.at(address, 0), directory, List.of(address))
                : MemoryNode.start(BusyApplication.at(address, 0));
    }

    @ParameterizedTest(name = "replicated: {0}")
    @ValueSource(booleans = {true, false})
    void noRenewalOutlivesAnInterruptedAcquisitionOrAQuickRelease(boolean isDurable) throws Exception {
        try (AutoCloseable _ = startNode(isDurable); Leasehold client = BusyApplication.connect(address);
                Leasehold rival = BusyApplication.connect(address)) {
            RemoteLock lock = client.lock("lock");
            lock.lock();
            lock.unlock();
            Random random = new Random(1);
            for (int round = 0; round < 100; round++) {
                CompletableFuture<Void> ended = new CompletableFuture<>();
                Thread caller = (round % 2 == 0 ? Thread.ofVirtual() : Thread.ofPlatform())
                        .uncaughtExceptionHandler((_, e) -> ended.completeExceptionally(e)).start(() -> {
                            try {
                                lock.lockInterruptibly();
                                lock.unlock();
                            } catch (InterruptedException _) {
                                // It holds nothing then.
                            }
                            ended.complete(null);
                        });
                // The interrupt hits another step in each round.
                LockSupport.parkNanos(random.nextInt(3_000_000));
                caller.interrupt();
                ended.get();
            }
            assertThat(rival.lock("lock").tryLock(1, TimeUnit.MINUTES)).isTrue();
        }
    }

    @ParameterizedTest(name = "replicated: {0}")
    @ValueSource(booleans = {true, false})
    void theHoldAfterOneThatTheNodeEndedIsRenewed(boolean isDurable) throws Exception {
        try (AutoCloseable _ = startNode(isDurable); Leasehold client = BusyApplication.connect(address);
                Leasehold rival = BusyApplication.connect(address)) {
            RemoteLock lock = client.lock("lock");
            lock.lock();
            RemoteLock.destroy(rival.session(), "lock");
            lock.whenLost().get();
            assertThatThrownBy(lock::lock).isInstanceOf(LeaseExpiredException.class);
            assertThatThrownBy(lock::unlock).isInstanceOf(LeaseExpiredException.class);

            lock.lock();

            assertThat(rival.lock("lock").tryLock(6, TimeUnit.SECONDS)).isFalse();
            assertThat(lock.whenLost()).isNotDone();
            lock.unlock();
        }
    }
}
