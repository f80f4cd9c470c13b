package io.leasehold.trials.replicated;

import io.leasehold.lease.LeaseExpiredException;
import io.leasehold.lease.NodeUnavailableException;
import io.leasehold.rig.TestCluster;
import io.leasehold.structures.RemoteLock;
import io.leasehold.trials.driver.FencedResource;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/// Clients that take turns at one lock, and write to a [FencedResource] while they hold it. Each lists the members in another order.
final class LockWorkload implements Workload {
    /// Longer than a client's pace, so that a fault finds the lock held and awaited.
    private static final Duration HOLD = Duration.ofMillis(30);

    private final List<RemoteLock> locks;
    private final FencedResource resource = new FencedResource();
    private final Set<Long> tokens = ConcurrentHashMap.newKeySet();
    private final AtomicLong losses = new AtomicLong();
    private final Report report;

    LockWorkload(TestCluster nodes, Report report) {
        this.report = report;
        // A partition also cuts the addresses that the members give out, so a client needs all direct ones.
        List<String> addresses = nodes.addresses();
        locks = Stream.of(addresses, addresses.reversed()).map(order -> nodes.client(String.join(",", order)).lock("lock")).toList();
    }

    @Override
    public List<BooleanSupplier> begin(int round) {
        return locks.stream().<BooleanSupplier>map(lock -> () -> holdOnce(lock)).toList();
    }

    private boolean holdOnce(RemoteLock lock) {
        long before = resource.highest();
        try {
            lock.lock();
        } catch (NodeUnavailableException _) {
            return false;
        }
        try {
            FencedResource.requireGrowth(before, lock.token());
            if (!tokens.add(lock.token())) {
                throw new AssertionError("the lock has given token " + lock.token() + " twice");
            }
            write(lock);
            LockSupport.parkNanos(HOLD.toNanos());
            write(lock);
            return true;
        } finally {
            try {
                lock.unlock();
            } catch (LeaseExpiredException _) {
                losses.incrementAndGet();
            }
        }
    }

    private void write(RemoteLock lock) {
        if (!resource.write(lock.token()) && lock.isHeldByCurrentThread()) {
            throw resource.twoHolders(lock.token());
        }
    }

    /// Each hold has been checked as it happened.
    @Override
    public void check() {
        report.holds += tokens.size();
        report.lostHolds = losses.get();
        tokens.clear();
    }
}
