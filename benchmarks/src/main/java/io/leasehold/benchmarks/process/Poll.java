package io.leasehold.benchmarks.process;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;

/// Waits for a state of other processes that they do not announce.
public final class Poll {
    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final Duration INTERVAL = Duration.ofMillis(50);

    private Poll() {
    }

    /// Polls until `condition` holds. An exception counts as "not yet", since a server that is starting refuses requests.
    ///
    /// @throws IOException after the timeout, caused by the last exception
    public static void until(String what, Callable<Boolean> condition) throws IOException {
        Exception last = null;
        for (long start = System.nanoTime(); System.nanoTime() - start < TIMEOUT.toNanos(); LockSupport.parkNanos(INTERVAL.toNanos())) {
            try {
                if (condition.call()) {
                    return;
                }
            } catch (Exception e) {
                last = e;
            }
        }
        throw new IOException("waited " + TIMEOUT.toSeconds() + " s in vain until " + what, last);
    }
}
