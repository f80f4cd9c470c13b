package io.leasehold.rdma.internal.shared;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
@SuppressWarnings("LockNotBeforeTry") // The waiter must start while the lock is held.
final class MountedLockTest {
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aVirtualThreadKeepsItsCarrierForLong_andThenQueuesForAHolderThatIsBlocked(boolean isFair) throws Exception {
        MountedLock lock = new MountedLock(isFair);
        AtomicBoolean hasHeld = new AtomicBoolean();
        lock.lock();
        long startNanos = System.nanoTime();
        Thread waiter = Thread.startVirtualThread(() -> {
            lock.lock();
            try {
                hasHeld.set(lock.isHeldByCurrentThread());
            } finally {
                lock.unlock();
            }
        });
        try {
            while (!lock.hasQueuedThread(waiter)) {
                Thread.onSpinWait();
            }
            assertThat(System.nanoTime() - startNanos).isGreaterThan(200_000_000);
        } finally {
            lock.unlock();
        }
        waiter.join();
        assertThat(hasHeld).isTrue();
    }
}
