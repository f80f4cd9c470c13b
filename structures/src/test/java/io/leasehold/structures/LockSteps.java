package io.leasehold.structures;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.CompletableFuture;

/// The steps that the tests of volatile and of replicated locks have in common.
public final class LockSteps {
    private LockSteps() {
    }

    public static RemoteLock acquired(Leasehold client, String name) {
        RemoteLock lock = client.lock(name);
        assertThat(lock.tryLock()).isTrue();
        return lock;
    }

    public static long tokenOfOneHold(RemoteLock lock) {
        lock.lock();
        try {
            return lock.token();
        } finally {
            lock.unlock();
        }
    }

    /// Has another thread wait for the lock, and gives the token of its hold.
    public static CompletableFuture<Long> waiter(RemoteLock lock) {
        return CompletableFuture.supplyAsync(() -> tokenOfOneHold(lock), Thread.ofVirtual()::start);
    }
}
