package io.leasehold.jcache;

import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import javax.cache.CacheException;

/// Repeats a compare-and-set within the timeout of a cache.
record Attempts(String cache, Duration timeout, LongSupplier clock) {
    /// Runs `attempt` until it returns true. One that returns false must have changed nothing.
    void until(BooleanSupplier attempt) {
        for (long startNanos = clock.getAsLong(); !attempt.getAsBoolean();) {
            if (clock.getAsLong() - startNanos > timeout.toNanos()) {
                throw new CacheException("others kept changing a key of the cache '" + cache + "' for " + timeout
                        + "; this operation has not changed it, and may be repeated");
            }
        }
    }
}
