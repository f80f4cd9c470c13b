package io.leasehold.replication.raft;

import com.google.common.util.concurrent.Monitor;
import java.time.Duration;
import java.util.function.LongSupplier;

/// Lets the threads that look after a node's groups sleep while nothing happens. Thread-safe.
public final class Activity {
    /// What an event sets off takes several rounds.
    private static final long AFTERMATH_NANOS = Duration.ofSeconds(7).toNanos();

    private final LongSupplier clock;
    private final Monitor monitor = new Monitor();
    private final Monitor.Guard isBusy = monitor.newGuard(() -> !isIdle());
    private volatile long lastNanos;

    public Activity(LongSupplier clock) {
        this.clock = clock;
        lastNanos = clock.getAsLong();
    }

    boolean isIdle() {
        return clock.getAsLong() - lastNanos > AFTERMATH_NANOS;
    }

    /// Notes an event, or work that is pending, and wakes all that rest.
    public void note() {
        monitor.enter();
        try {
            lastNanos = clock.getAsLong();
        } finally {
            monitor.leave();
        }
    }

    /// Waits while the node is idle, and returns whether that has lasted for all of `limit`.
    public boolean rest(Duration limit) {
        boolean isWoken = monitor.enterWhenUninterruptibly(isBusy, limit);
        if (isWoken) {
            monitor.leave();
        }
        return !isWoken;
    }
}
