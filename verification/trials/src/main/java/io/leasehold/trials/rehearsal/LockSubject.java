package io.leasehold.trials.rehearsal;

import io.leasehold.rig.TestCluster;
import io.leasehold.structures.RemoteLock;
import io.leasehold.testkit.Await;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/// A lock. Its tokens grow, and a holder is told if another has had the lock during its hold.
final class LockSubject extends Subject<AutoCloseable> {
    private final AtomicLong highestToken = new AtomicLong();

    LockSubject(Setting setting) {
        super(setting, true);
    }

    @Override
    AutoCloseable open(User user) {
        return () -> { };
    }

    @Override
    void use(AutoCloseable unused, User user) throws InterruptedException {
        RemoteLock lock = user.client().lock(name);
        long before = highestToken.get();
        if (!lock.tryLock(user.random().nextInt(300), TimeUnit.MILLISECONDS)) {
            return;
        }
        long token = lock.token();
        highestToken.accumulateAndGet(token, Math::max);
        LockSupport.parkNanos(user.random().nextLong(user.chance(30) ? 2_000_000_000 : 10_000_000));
        long during = highestToken.get();
        if (token <= before) {
            throw new AssertionError("the token " + token + " has come after " + before);
        }
        lock.unlock();
        if (during != token) {
            throw new AssertionError("the holder of token " + token + " has not been told that another has had " + during);
        }
    }

    @Override
    void checkAll(AutoCloseable unused, User user) {
        RemoteLock lock = user.client().lock(name);
        Await.until(TestCluster.LONG, "the lock is free", lock::tryLock);
        lock.unlock();
    }
}
