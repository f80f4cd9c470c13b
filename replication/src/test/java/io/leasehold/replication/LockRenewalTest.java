package io.leasehold.replication;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.Leasehold;
import io.leasehold.structures.RemoteLock;
import java.nio.file.Path;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// The renewal of a lock lasts exactly as long as its hold.
@Timeout(120)
@SuppressWarnings("LockNotBeforeTry") // Closing the client releases what a failed check leaves held.
@Tag("system")
final class LockRenewalTest {
    @TempDir
    Path directory;

    private TestCluster startNode(boolean isDurable) {
        return (isDurable ? TestCluster.durable(directory, 1).timeouts(ShortTimeouts.ALL) : TestCluster.inMemory(1)).startAll();
    }

    @ParameterizedTest(name = "replicated: {0}")
    @ValueSource(booleans = {true, false})
    void noRenewalOutlivesAnInterruptedAcquisitionOrAQuickRelease(boolean isDurable) throws Exception {
        try (TestCluster node = startNode(isDurable); Leasehold client = BusyApplication.connect(node.list());
                Leasehold rival = BusyApplication.connect(node.list())) {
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
        try (TestCluster node = startNode(isDurable); Leasehold client = BusyApplication.connect(node.list());
                Leasehold rival = BusyApplication.connect(node.list())) {
            RemoteLock lock = client.lock("lock");
            lock.lock();
            RemoteLock.destroy(rival.session(), "lock");
            lock.whenLost().get();
            assertThatThrownBy(lock::lock).isInstanceOf(LeaseExpiredException.class);
            assertThatThrownBy(lock::unlock).isInstanceOf(LeaseExpiredException.class);

            lock.lock();

            // That outlasts the term, which is 3 s without replicas.
            assertThat(rival.lock("lock").tryLock(4, TimeUnit.SECONDS)).isFalse();
            assertThat(lock.whenLost()).isNotDone();
            lock.unlock();
        }
    }
}
