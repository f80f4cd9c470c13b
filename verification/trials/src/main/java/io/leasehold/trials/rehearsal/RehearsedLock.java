package io.leasehold.trials.rehearsal;

import io.leasehold.rig.TestCluster;
import io.leasehold.structures.RemoteLock;
import io.leasehold.testkit.Await;
import io.leasehold.trials.driver.FencedResource;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/// A lock. Its tokens grow, and a holder is told if another has had the lock during its hold.
final class RehearsedLock extends RehearsedStructure<AutoCloseable> {
    private final FencedResource resource = new FencedResource();

    RehearsedLock(Setting setting) {
        super(setting, true);
    }

    @Override
    AutoCloseable open(User user) {
        return () -> { };
    }

    @Override
    void use(AutoCloseable unused, User user) {
        RemoteLock lock = user.client().lock(name);
        long before = resource.highest();
        Duration time = Duration.ofMillis(user.random().nextInt(300));
        if (!Boolean.TRUE.equals(TimedCall.take(time, () -> lock.tryLock(time.toMillis(), TimeUnit.MILLISECONDS)))) {
            return;
        }
        long token = lock.token();
        resource.write(token);
        LockSupport.parkNanos(user.random().nextLong(user.chance(30) ? 2_000_000_000 : 10_000_000));
        boolean isFencedOff = !resource.write(token);
        FencedResource.requireGrowth(before, token);
        lock.unlock();
        if (isFencedOff) {
            throw resource.twoHolders(token);
        }
    }

    @Override
    void checkAll(AutoCloseable unused, User user) {
        RemoteLock lock = user.client().lock(name);
        Await.until(TestCluster.LONG, "the lock is free", lock::tryLock);
        lock.unlock();
    }
}
